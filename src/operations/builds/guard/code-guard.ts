/**
 * Checks at a node's start whether its code fits the cluster, where every replica runs that code itself
 * (docs/change-a-service.md). A service on an engine needs no such check, because only its leader runs it.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { systemDisk } from '../../../host/disk.js';
import type { JournalHeader } from '../../../host/journal/index.js';
import type { ControlTransport } from '../../../node/bootstrap/control-channel.js';
import type { CodeCheck } from '../../../node/environment.js';
import { divergenceIn } from '../../../node/storage/divergence.js';
import { hasIdentity } from '../../../node/storage/identity.js';
import { replayDiffers, symptomIn, withoutBlame } from '../../../node/storage/state-digests.js';
import type { Problem } from '../../../platform/problem.js';
import type { ClusterDescription, SystemDefinition } from '../../../refinement/definition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import { withFirstVersion } from '../../../services/layout.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type CodeRecord, readCodeFile, writeCodeFile } from './code-file.js';
import { answerQuery, CodeQuery, packed, peersWaitMs, type Topic } from './exchange.js';
import { changeFrom, describeCode } from './loaded-code.js';
import { peerRuntimeWarning, runtimeAdvice, runtimeParts } from './runtime.js';

/** A part of `ServeOptions`. */
export interface GuardOptions {
  readonly me: EndPoint;
  /** The data directory. Omit it for an in-memory node. */
  readonly dataDir?: string | undefined;
  /** Starts even if the user's code differs from the cluster's, or replays the WAL to another state. */
  readonly acceptChangedCode?: boolean | undefined;
  /** The node starts with such code, because of `acceptChangedCode` or because it is the only member. */
  readonly onCodeChanged?: (message: string) => void;
  /** A peer runs the same code on another Node.js. */
  readonly onCodeUnchecked?: (message: string) => void;
}

interface GuardParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterDescription;
  readonly options: GuardOptions;
  readonly transport: Pick<ControlTransport, 'sendAside'>;
  /** The judge's copy. */
  readonly constants: T['constants'];
  /** Stops the node, after a peer that was silent at the start has turned out to run other code. */
  readonly onLateObjection: (why: Problem) => void;
}

/** A running node's reply to a query about its code. */
interface Description {
  readonly record: CodeRecord;
  /** Absent before release 0.7.0. */
  readonly runtimeParts?: typeof runtimeParts;
}

/** A peer that is down must not be asked forever. */
const surveyMs = 5000;

export class CodeGuard<T extends HostTypes> implements CodeCheck {
  readonly #parts: GuardParts<T>;
  readonly #own: CodeRecord;
  #stored: CodeRecord | undefined;
  #peer: { readonly id: string; readonly record: CodeRecord } | undefined;
  #query: CodeQuery<Description> | undefined;
  #header: JournalHeader | undefined;
  #phase: 'recovering' | 'admitted' | 'running' = 'recovering';

  private constructor(parts: GuardParts<T>, own: CodeRecord) {
    this.#parts = parts;
    this.#own = own;
  }

  static async of<T extends HostTypes>(parts: GuardParts<T>): Promise<CodeGuard<T>> {
    const { definition, constants, config } = parts;
    return new CodeGuard(parts, await describeCode(definition.userCode ?? {}, constants, config.application));
  }

  /** Reads the stored record, or else asks the peers. `Left`: why the node cannot start. */
  async prepare(mayRejoin: boolean): Promise<E.Either<string, void>> {
    const { dataDir } = this.#parts.options;
    const stored = dataDir === undefined ? E.right(undefined) : readCodeFile(dataDir);
    if (E.isLeft(stored)) return stored;
    // What a replica recorded before it diverged may be the cause. Its peers decide now.
    const hasDiverged = dataDir !== undefined && divergenceIn(systemDisk, dataDir, true) !== undefined;
    this.#stored = hasDiverged ? undefined : stored.right;
    const hasData = dataDir !== undefined && hasIdentity(systemDisk, dataDir);
    if (this.#stored === undefined && (mayRejoin || hasData)) await this.#askForCode();
    return E.right(undefined);
  }

  /** Called before the node replays a WAL. */
  replays(header: JournalHeader): void {
    this.#header = header;
  }

  admit(isAlone: boolean, lastStep: number): E.Either<Problem, void> {
    const { hasStateDigests = false, firstStep = Infinity } = this.#header ?? {};
    // A lone node has no peer to diverge from, and its data is intact if no step was replayed unchecked.
    const mayChange = isAlone && (hasStateDigests || lastStep < firstStep);
    const objection = this.#stored
      ? this.#objectionTo(this.#stored, 'wrote its data directory', mayChange)
      : this.#objectionToPeer();
    this.#phase = 'admitted';
    return objection === undefined ? E.right(undefined) : E.left(objection);
  }

  /** Adds what the records show to the refusal of a WAL. */
  explain(why: Problem): Problem {
    const symptom = symptomIn(why);
    const stored = this.#stored;
    if (symptom === undefined || stored === undefined) return why;
    const evidence = runtimeAdvice(stored);
    const isUnchanged = evidence === '' && stored.edition !== undefined && stored.edition === this.#own.edition;
    return isUnchanged ? withoutBlame(symptom) : replayDiffers(symptom, evidence);
  }

  commit(): E.Either<Problem, void> {
    const { dataDir, onCodeUnchecked } = this.#parts.options;
    this.#phase = 'running';
    // Of two nodes that start together, the later one gets an answer.
    const query = this.#ask((id, { record, runtimeParts: parts }) => {
      const warning = parts && peerRuntimeWarning(id, record, parts);
      if (warning !== undefined) onCodeUnchecked?.(warning);
    });
    setTimeout(() => query.stop(), surveyMs).unref();
    // Old clients may still send a request that this code has dropped, so its positions stay reserved.
    const earlier = this.#stored ?? this.#peer?.record;
    const record = { ...this.#stored, ...this.#own, requests: { ...earlier?.requests, ...this.#own.requests } };
    const isKept = dataDir === undefined || equalValues(record, this.#stored);
    this.#stored = record;
    return isKept ? E.right(undefined) : writeCodeFile(dataDir, record);
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not about code. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const isQuery = answerQuery(this.#parts.transport, source, bytes, (topic) => this.#describe(topic));
    return isQuery || this.#query?.receive(source, bytes) === true;
  }

  close(): void {
    this.#query?.stop();
  }

  #describe(topic: Topic): Uint8Array | undefined {
    if (this.#phase !== 'running') return topic === 'layout' ? undefined : packed(null);
    if (topic === 'layout') return packed(withFirstVersion(this.#own.requests, undefined));
    return packed({ record: this.#stored, runtimeParts });
  }

  #objectionToPeer(): Problem | undefined {
    return this.#peer && this.#objectionTo(this.#peer.record, `node ${this.#peer.id} runs`, false);
  }

  /** `origin` completes "the code that". */
  #objectionTo(record: CodeRecord, origin: string, mayChange: boolean): Problem | undefined {
    const { options, definition } = this.#parts;
    const change = changeFrom(record, this.#own, definition.userCode?.editAdvice);
    if (change === undefined) return undefined;
    const finding = `code differs from the code that ${origin}: ${change.words}`;
    if (options.acceptChangedCode !== true && (change.misleadsClients || !mayChange)) {
      const message = `its ${finding}. ${change.advice}. To override this check, use --accept-changed-code`;
      return { code: 'changedCode', message };
    }
    options.onCodeChanged?.(`The node's ${finding}.`);
    return undefined;
  }

  #ask(onAnswer: (id: string, description: Description) => void, onEnd?: () => void): CodeQuery<Description> {
    const { config, options, transport } = this.#parts;
    const ids = new Map(config.nodes.filter(({ address }) => address !== options.me).map((n) => [n.address, n.id]));
    this.#query?.stop();
    const query = new CodeQuery<Description>(transport, [...ids.keys()], 'record', (answer, source) => {
      if (answer?.record !== undefined) onAnswer(ids.get(source) ?? source, answer);
      if (query.isOver) onEnd?.();
    });
    this.#query = query;
    return query;
  }

  /** The query stays open after the wait. With keys, the members answer a joining node only after `member add`. */
  async #askForCode(): Promise<void> {
    const ended = Promise.withResolvers<void>();
    const query = this.#ask((id, { record }) => {
      query.stop();
      this.#peer = { id, record };
      const objection = this.#phase === 'admitted' ? this.#objectionToPeer() : undefined;
      if (objection !== undefined) this.#parts.onLateObjection(objection);
    }, ended.resolve);
    if (!query.isOver) await Promise.race([ended.promise, sleep(peersWaitMs, undefined, { ref: false })]);
  }
}
