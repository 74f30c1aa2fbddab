/** What a real node knows of its service's code: since when it has that build, and how it reads clients' arguments. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { privateFileMode, refusalWords } from '../../host/directories.js';
import type { ControlTransport } from '../../node/bootstrap/control-channel.js';
import type { CodeCheck } from '../../node/environment.js';
import { osProblem, type Problem } from '../../platform/problem.js';
import type { LoggedFacts, NodeBuild } from '../../refinement/service-control.js';
import { equalValues } from '../../refinement/values/index.js';
import { firstVersionIn, type Layout, withFirstVersion } from '../../services/layout.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { deployedIn } from '../builds/deployed-file.js';
import { deployedFileName } from '../builds/deployment.js';
import { answerQuery, CodeQuery, packed, peersWaitMs } from '../builds/guard/exchange.js';
import type { ServiceCode } from '../builds/service-code.js';
import type { ServeOptions } from './serve-options.js';

interface ServiceCheckParts {
  readonly code: ServiceCode;
  readonly options: Pick<ServeOptions, 'dataDir' | 'switchWithMajority'>;
  readonly transport: Pick<ControlTransport, 'sendAside'>;
  /** The directory beside the node's audit journal. The file in it lets an audit do without the module. */
  readonly journalNotes: string | undefined;
  /** `undefined` while the replica has no state from which to tell. */
  readonly logged: () => LoggedFacts | undefined;
  /** The user's part of the node's state. It is null once the log holds effects. */
  readonly userState: () => unknown;
}

export class ServiceCheck implements CodeCheck {
  readonly #parts: ServiceCheckParts;
  #sinceMs = 0;
  #isRunning = false;
  #query: CodeQuery<Layout> | undefined;
  #lastAnswer: { readonly layout: Layout; readonly bytes: Uint8Array } | undefined;

  constructor(parts: ServiceCheckParts) {
    this.#parts = parts;
  }

  get build(): NodeBuild {
    const { code, options } = this.#parts;
    return { id: code.configured.id, sinceMs: this.#sinceMs, isMajorityEnough: options.switchWithMajority === true };
  }

  /**
   * The state whose changes the WAL's digests cover. `undefined` while it is `init`: the first effect replaces that, so
   * an edit of it must not keep the WAL from replaying.
   */
  readonly digestedState = (): unknown => {
    const state = this.#parts.userState();
    return state !== null && equalValues(state, this.#parts.code.initial) ? undefined : state;
  };

  /**
   * The first version identifies the cluster. A node without data, whose code has retired that version, asks for it.
   */
  async learnFirstVersion(peers: readonly EndPoint[]): Promise<void> {
    const { code, transport } = this.#parts;
    if (code.deployment.firstVersion !== undefined || code.firstVersion === 1 || peers.length === 0) return;
    const ended = Promise.withResolvers<void>();
    const query = new CodeQuery<Layout>(transport, peers, 'layout', (layout) => {
      if (layout !== null) code.deployment.firstVersion = firstVersionIn(layout);
      if (layout !== null || query.isOver) ended.resolve();
    });
    this.#query = query;
    await Promise.race([ended.promise, sleep(peersWaitMs, undefined, { ref: false })]);
    query.stop();
  }

  admit(): E.Either<Problem, void> {
    return E.right(undefined);
  }

  commit(): E.Either<Problem, void> {
    const { code, options, logged, userState } = this.#parts;
    const { dataDir } = options;
    const { id } = code.configured;
    const known = dataDir === undefined ? undefined : deployedIn(dataDir);
    this.#isRunning = true;
    // A deployment is later than the one that the log holds, whatever the clocks say.
    this.#sinceMs = known?.id === id ? known.sinceMs : Math.max(Date.now(), (logged()?.sinceMs ?? 0) + 1);
    // Stored builds can hold secrets.
    const removed = (userState() === null && code.old?.removeUnlessUsed()) || E.right(undefined);
    if (E.isLeft(removed)) return removed;
    const written = dataDir === undefined || known?.id === id ? removed : this.#write(dataDir);
    const { journalNotes } = this.#parts;
    return E.isLeft(written) || journalNotes === undefined ? written : this.#write(journalNotes);
  }

  #write(directory: string): E.Either<Problem, void> {
    const path = join(directory, deployedFileName);
    const { id, sinceMs } = this.build;
    const { needsTicks } = this.#parts.code.configured;
    const text = JSON.stringify({ format: 'ironkeel-deployed', version: 1, id, sinceMs, needsTicks });
    return E.tryCatch(
      () => {
        mkdirSync(directory, { recursive: true, mode: 0o700 });
        writeFileSync(path, `${text}\n`, { mode: privateFileMode, flush: true });
      },
      (error) => osProblem(error, `${path} cannot be written: ${refusalWords(error)}`),
    );
  }

  /** Answers clients, who compare their declaration with the logged one. Returns `false` for other messages. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const { code, transport, logged } = this.#parts;
    const isQuery = answerQuery(transport, source, bytes, (topic) => {
      if (topic !== 'layout') return packed(null);
      const layout = this.#isRunning ? logged()?.layout : undefined;
      return layout && this.#packed(withFirstVersion(layout, code.firstVersion));
    });
    return isQuery || this.#query?.receive(source, bytes) === true;
  }

  /** Each busy connection asks several times a second, and comparing a layout costs less than compressing it. */
  #packed(layout: Layout): Uint8Array {
    if (this.#lastAnswer === undefined || !equalValues(this.#lastAnswer.layout, layout))
      this.#lastAnswer = { layout, bytes: packed(layout) };
    return this.#lastAnswer.bytes;
  }
}
