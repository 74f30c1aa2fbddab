/** A joining node's side of the copy of a restored cluster's origin (src/node/storage/origin.ts). */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ControlTransport } from '../../node/bootstrap/control-channel.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { copyMessageIn, encodeCopyMessage, type OriginFacts, originPaddingBytes } from './copy-messages.js';
import { type CopyFailure, NodeCopy } from './node-copy.js';

const periodMs = 100;

/** Nodes in memory never answer. */
const questionsMax = 100;

/** A supplier may pause this long, for example for a checkpoint, before the copy starts again from another one. */
const silenceMsMax = 10_000;

/** Asks a node's peers how their cluster began. The node must pass its aside messages to `receive`. */
export class OriginCopy {
  readonly #transport: Pick<ControlTransport, 'sendAside'>;
  readonly #nonce = drawNumber();
  readonly #answers = new Map<EndPoint, OriginFacts>();
  #copy: NodeCopy | undefined;
  #isClosed = false;

  constructor(transport: Pick<ControlTransport, 'sendAside'>) {
    this.#transport = transport;
  }

  /** Always `false`, because the node's `CopyServer` reads the same messages. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    if (this.#copy !== undefined) this.#copy.receive(bytes);
    else {
      const message = copyMessageIn(bytes);
      if (message?.tag === 'origin' && message.nonce === this.#nonce)
        this.#answers.set(source, { ...message, settings: Uint8Array.from(message.settings) });
    }
    return false;
  }

  close(): void {
    this.#isClosed = true;
    this.#copy?.close();
  }

  /** The answer of the first of `peers` that is a running member; `undefined` if none answers in time. */
  async ask(peers: readonly EndPoint[]): Promise<(OriginFacts & { readonly peer: EndPoint }) | undefined> {
    const padding = new Uint8Array(originPaddingBytes);
    const question = encodeCopyMessage({ tag: 'askOrigin', nonce: this.#nonce, padding });
    this.#answers.clear();
    for (let i = 0; i < questionsMax && !this.#isClosed; i++) {
      for (const peer of peers) this.#transport.sendAside(peer, question);
      await sleep(periodMs);
      for (const peer of peers) {
        const facts = this.#answers.get(peer);
        if (facts !== undefined) return { ...facts, peer };
      }
    }
    return undefined;
  }

  /**
   * Downloads the origin file into the temporary `directory`, from one of `peers` after another until `read` accepts
   * it. It waits as long as no peer has sent an unusable file. `Left`: what was wrong with each peer's file. Throws the
   * errors of the local disk.
   */
  async fetch<A>(
    peers: readonly EndPoint[],
    directory: string,
    read: () => E.Either<string, A>,
  ): Promise<E.Either<ReadonlyMap<EndPoint, string>, A>> {
    const unusable = new Map<EndPoint, string>();
    const candidates = new Set(peers);
    while (candidates.size > 0 && !this.#isClosed) {
      const { peer } = (await this.ask([...candidates])) ?? {};
      if (this.#isClosed || (peer === undefined && unusable.size > 0)) break;
      if (peer === undefined) continue;
      const result = await this.#fetchFrom(peer, directory, read);
      if (E.isRight(result)) return result;
      candidates.delete(peer);
      if (result.left.isSilent === true) candidates.add(peer);
      else unusable.set(peer, result.left.why);
    }
    return E.left(unusable);
  }

  async #fetchFrom<A>(
    peer: EndPoint,
    directory: string,
    read: () => E.Either<string, A>,
  ): Promise<E.Either<CopyFailure, A>> {
    const copy = new NodeCopy((bytes) => this.#transport.sendAside(peer, bytes), silenceMsMax, 'openOrigin');
    const clear = (): void => rmSync(directory, { recursive: true, force: true });
    this.#copy = copy;
    try {
      // A process that was killed may have left a partial copy.
      clear();
      const unopened = await copy.open();
      const copied = unopened === undefined ? await copy.download(directory) : E.left(unopened);
      return E.isLeft(copied) ? copied : E.mapLeft((why: string) => ({ why }))(read());
    } finally {
      this.#copy = undefined;
      if (!this.#isClosed) copy.close();
      clear();
    }
  }
}
