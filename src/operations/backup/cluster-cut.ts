/**
 * Freezes the files of all nodes in the states that they had at one moment. Each node pauses when it freezes its files,
 * and the command resumes them only after the last has paused. Otherwise a host that froze early could acknowledge a
 * write, and the client's next write could still reach the files of another host. No clock is involved: each node
 * reports whether it took a step before it was resumed, and the cut is then made again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { drawNumber } from '../../node/bootstrap/draw.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ReportSocket } from '../admin/reports/report-client.js';
import {
  type CopyMessage,
  copyMessageIn,
  encodeCopyMessage,
  paddingBytes,
  pauseMsMax,
  preparesCut,
} from './copy-messages.js';
import type { CopyFailure } from './node-copy.js';

type Socket = Pick<ReportSocket, 'sendAside' | 'onAside'>;

/** How long each round waits for the last node. The first ones end before a paused leader would lose its followers. */
const patiencesMs = [200, 200, 400, 400, pauseMsMax, pauseMsMax, pauseMsMax];

/** Clients wait during a pause, so its messages are repeated sooner than others. */
const pausedRetryMs = 20;
const retryMs = 200;
const keepAliveMs = 10_000;

const remedy = 'pass --accept-skew for a backup that may have a later write without an earlier one';

const preparation = (nonce: number): CopyMessage => ({
  tag: 'open',
  nonce,
  padding: new Uint8Array(paddingBytes).fill(preparesCut, 0, 1),
});

/** One cut. Call `make` once, and `close` when the files have been copied. */
export class ClusterCut {
  /** The nodes whose files are in the cut, each with its token for `NodeCopy`. */
  readonly tokens = new Map<EndPoint, number>();
  /** The nodes that are not in the cut. */
  readonly failures = new Map<EndPoint, CopyFailure>();
  readonly #socket: Socket;
  readonly #timeoutMs: number;
  #nonce = 0;
  #keepAlive: NodeJS.Timeout | undefined;

  /** A node that is silent for `timeoutMs` is left out. */
  constructor(socket: Socket, timeoutMs: number) {
    this.#socket = socket;
    this.#timeoutMs = timeoutMs;
  }

  /** `wantsLog`: whether the nodes freeze their logs too. `Left` says why there is no cut. */
  async make(nodes: readonly EndPoint[], wantsLog: boolean): Promise<E.Either<string, undefined>> {
    for (const patienceMs of patiencesMs) {
      await this.#prepare(nodes.filter((node) => !this.failures.has(node)));
      if (await this.#pauseAll(patienceMs, wantsLog)) return E.right(undefined);
      this.close();
      await sleep(retryMs);
    }
    return E.left(
      `the nodes did not all pause within ${pauseMsMax} ms of each other. Try again when they are less busy, or ${remedy}`,
    );
  }

  /** Frees the frozen files, and resumes any node that is still paused. */
  close(): void {
    clearInterval(this.#keepAlive);
    for (const [node, token] of this.tokens) this.#send(node, { tag: 'close', token });
    this.tokens.clear();
  }

  /** Finds the nodes that answer, so that none pauses for a dead one. */
  async #prepare(nodes: readonly EndPoint[]): Promise<void> {
    this.#nonce = drawNumber();
    const request = preparation(this.#nonce);
    this.#keepAlive = setInterval(() => {
      for (const node of this.tokens.keys()) this.#send(node, request);
    }, keepAliveMs).unref();
    const answers = await this.#ask(nodes, () => request, ['prepared'], retryMs, this.#timeoutMs);
    for (const node of nodes) {
      const answer = answers.get(node);
      if (answer?.tag === 'prepared') this.tokens.set(node, answer.token);
      else if (answer?.tag === 'refused') this.failures.set(node, { why: answer.why });
      else this.failures.set(node, { why: `no answer for ${this.#timeoutMs} ms`, isSilent: true });
    }
  }

  /** Whether all nodes were paused at the same time. */
  async #pauseAll(patienceMs: number, wantsLog: boolean): Promise<boolean> {
    const nodes = [...this.tokens.keys()];
    const tokenOf = (node: EndPoint): number => this.tokens.get(node) ?? 0;
    const pause = (node: EndPoint): CopyMessage => ({ tag: 'pause', token: tokenOf(node), wantsLog });
    const resume = (node: EndPoint): CopyMessage => ({ tag: 'resume', token: tokenOf(node) });
    const paused = await this.#ask(nodes, pause, ['paused'], pausedRetryMs, patienceMs);
    const resumed = await this.#ask(nodes, resume, ['resumed'], pausedRetryMs, pauseMsMax);
    for (const [node, answer] of paused) if (answer.tag === 'refused') this.failures.set(node, { why: answer.why });
    return nodes.every((node) => {
      const answer = resumed.get(node);
      return paused.get(node)?.tag === 'paused' && answer?.tag === 'resumed' && answer.wasStill;
    });
  }

  /** Repeats a request until every node has given one of `tags` or refused, or for `limitMs`. */
  #ask(
    nodes: readonly EndPoint[],
    request: (node: EndPoint) => CopyMessage,
    tags: readonly CopyMessage['tag'][],
    periodMs: number,
    limitMs: number,
  ): Promise<ReadonlyMap<EndPoint, CopyMessage>> {
    const answers = new Map<EndPoint, CopyMessage>();
    if (nodes.length === 0) return Promise.resolve(answers);
    return new Promise((resolve) => {
      let waitedMs = 0;
      const repeat = (): void => {
        for (const node of nodes) if (!answers.has(node)) this.#send(node, request(node));
      };
      const finish = (): void => {
        clearInterval(timer);
        this.#socket.onAside(() => undefined);
        resolve(answers);
      };
      const timer = setInterval(() => {
        waitedMs += periodMs;
        if (waitedMs <= limitMs) repeat();
        else finish();
      }, periodMs);
      this.#socket.onAside((source, bytes) => {
        const message = copyMessageIn(bytes);
        if (message === undefined || !('nonce' in message) || message.nonce !== this.#nonce) return;
        if (!nodes.includes(source) || (message.tag !== 'refused' && !tags.includes(message.tag))) return;
        answers.set(source, message);
        if (answers.size === nodes.length) finish();
      });
      repeat();
    });
  }

  #send(node: EndPoint, message: CopyMessage): void {
    this.#socket.sendAside(node, encodeCopyMessage(message));
  }
}
