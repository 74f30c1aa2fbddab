/** Keeps a node from starting with code that behaves differently from its cluster's (docs/code-changes.md). */
import type { ControlTransport } from '../../bootstrap/control-channel.js';
import { systemDisk } from '../../host/disk.js';
import type { JournalHeader } from '../../host/journal/index.js';
import type { CodeCheck } from '../../node/environment.js';
import { type ClusterDescription, clusterIn, type SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { equalValues } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { hasIdentity } from '../../storage/identity.js';
import { editAdvice } from '../../storage/state-digests.js';
import type { ServeOptions } from '../serve/serve-options.js';
import { type CodeRecord, readCodeFile, writeCodeFile } from './code-file.js';
import { answerQuery, CodeQuery, packed, type Topic } from './exchange.js';
import { LoadedCode } from './loaded-code.js';

interface GuardParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterDescription;
  readonly options: Pick<ServeOptions, 'me' | 'dataDir' | 'join' | 'acceptChangedCode' | 'onCodeChanged'>;
  readonly transport: Pick<ControlTransport, 'sendAside'>;
  readonly constants: readonly [judge: T['constants'], host: T['constants']];
  /** The user's part of the node's current state. */
  readonly userState: () => unknown;
  /** Stops the node, after a peer that was silent at the start has turned out to run other code. */
  readonly onLateObjection: (why: string) => void;
}

/** A running node's reply to a starting node's query about its code. */
interface Description {
  readonly record: CodeRecord;
  readonly activeVersion: number;
}

/** Code to compare with. `origin` completes "the code that". */
interface Reference extends Description {
  readonly origin: string;
}

const peersWaitMs = 1500;

export class CodeGuard<T extends HostTypes> implements CodeCheck {
  readonly #parts: GuardParts<T>;
  readonly #code: LoadedCode<T['constants']>;
  #stored: CodeRecord | undefined;
  /** Computed from the module that an earlier release ran, because that release stored no record. */
  #inherited: CodeRecord | undefined;
  #peer: Reference | undefined;
  #query: CodeQuery<Description> | undefined;
  #header: JournalHeader | undefined;
  #record: CodeRecord | undefined;
  /** Set once the node runs. */
  #layout: Uint8Array | undefined;
  #description: readonly [activeVersion: number, bytes: Uint8Array] | undefined;

  constructor(parts: GuardParts<T>) {
    this.#parts = parts;
    // In memory, only an application must be pure. Other code may keep data in its module, which samples would change.
    const isPure = parts.options.dataDir !== undefined || parts.config.application !== undefined;
    this.#code = new LoadedCode(parts.definition.userCode ?? {}, ...parts.constants, isPure);
  }

  /** Reads the stored record, and asks the peers if that is not enough. `Left`: why the node cannot start. */
  async prepare(mayRejoin: boolean): Promise<E.Either<string, void>> {
    const { dataDir } = this.#parts.options;
    const stored = dataDir === undefined ? E.right(undefined) : readCodeFile(dataDir);
    if (E.isLeft(stored)) return stored;
    this.#stored = stored.right;
    const mayHaveRunningPeers = mayRejoin || (dataDir !== undefined && hasIdentity(systemDisk, dataDir));
    // The cluster may have switched to a version while this node was down.
    if (mayHaveRunningPeers && (!stored.right || this.#code.hasNewVersion(stored.right))) await this.#askPeers();
    return E.right(undefined);
  }

  /**
   * `header`, with the module that replays its WAL. That is the configured one, wherever the code was before. A WAL of
   * an earlier release has no digests that would show an edit, so it keeps its own module while that still loads.
   */
  async replayHeader(header: JournalHeader): Promise<JournalHeader> {
    const { definition, config, constants } = this.#parts;
    const configured = { ...header, application: config.application ?? null };
    this.#header = header;
    if (header.hasStateDigests === true || header.application === configured.application) return configured;
    const judge = await definition.constantsFor(clusterIn(header), 'judge');
    if (E.isLeft(judge) || !equalValues(definition.agreed(judge.right), definition.agreed(constants[0])))
      return configured;
    const host = await definition.constantsFor(clusterIn(header), 'host');
    if (this.#stored === undefined && E.isRight(host))
      this.#inherited = new LoadedCode(definition.userCode ?? {}, judge.right, host.right).record([]);
    return header;
  }

  admit(isAlone: boolean, lastStep: number): E.Either<string, void> {
    const record = this.#stored ?? this.#inherited;
    const own = record && { record, activeVersion: this.#activeVersion, origin: 'wrote its data directory' };
    const { hasStateDigests = false, firstStep = Infinity } = this.#header ?? {};
    // A lone node has no peer to diverge from, and its data is intact if no step was replayed unchecked.
    const mayChange = isAlone && (hasStateDigests || lastStep < firstStep || this.#inherited !== undefined);
    const objection =
      (own && this.#objectionTo(own, mayChange)) ?? (this.#peer && this.#objectionTo(this.#peer, false));
    if (objection !== undefined) return E.left(objection);
    this.#record = this.#code.record([record, this.#peer?.record].filter((one) => one !== undefined));
    return E.right(undefined);
  }

  /** Adds what the samples show to the refusal of a WAL, which cannot name a request that no longer parses. */
  explain(why: string): string {
    const change = this.#stored && why.includes(editAdvice) ? this.#code.changeFrom(this.#stored, 0) : undefined;
    return change === undefined
      ? why
      : why.replace(editAdvice, () => `Compared with the earlier code, ${change.words}. ${editAdvice}`);
  }

  commit(): E.Either<string, void> {
    const [{ dataDir }, record] = [this.#parts.options, this.#record];
    this.#layout = packed(this.#code.requests);
    const isNew = dataDir !== undefined && record !== undefined && !equalValues(record, this.#stored);
    return isNew ? writeCodeFile(dataDir, record) : E.right(undefined);
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not about code. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const isQuery = answerQuery(this.#parts.transport, source, bytes, (topic) => this.#describe(topic));
    return isQuery || this.#query?.receive(source, bytes) === true;
  }

  close(): void {
    this.#query?.stop();
  }

  get #activeVersion(): number {
    const { definition, constants, userState } = this.#parts;
    return definition.userCode?.machineOf?.(constants[0])?.activeVersion?.(userState()) ?? 0;
  }

  #describe(topic: Topic): Uint8Array | undefined {
    if (topic === 'layout') return this.#layout;
    if (this.#layout === undefined) return packed(null);
    const activeVersion = this.#activeVersion;
    if (this.#description?.[0] !== activeVersion)
      this.#description = [activeVersion, packed({ record: this.#record, activeVersion })];
    return this.#description[1];
  }

  #objectionTo({ record, activeVersion, origin }: Reference, mayChange: boolean): string | undefined {
    const { acceptChangedCode, onCodeChanged } = this.#parts.options;
    const change = this.#code.changeFrom(record, activeVersion);
    if (change === undefined) return undefined;
    const finding = `code differs from the code that ${origin}, under the same version: ${change.words}`;
    if (acceptChangedCode !== true && (change.misleadsClients || !mayChange))
      return `its ${finding}. ${change.advice}. To override this check, use --accept-changed-code`;
    onCodeChanged?.(`The node's ${finding}.`);
    return undefined;
  }

  async #askPeers(): Promise<void> {
    const { config, options, transport, onLateObjection } = this.#parts;
    const peers = new Map(config.nodes.map(({ address, id }) => [address, id]));
    peers.delete(options.me);
    if (peers.size === 0) return;
    await new Promise<void>((resolve) => {
      setTimeout(resolve, peersWaitMs).unref();
      this.#query = new CodeQuery<Description>(transport, [...peers.keys()], 'record', (answer, source) => {
        if (answer?.record?.fingerprints !== undefined) {
          this.close();
          this.#peer = { ...answer, origin: `node ${peers.get(source)} runs` };
          const objection = this.#record && this.#objectionTo(this.#peer, false);
          if (objection !== undefined) onLateObjection(objection);
        }
        if (this.#query?.isOver) resolve();
      });
    });
    // With keys, the members answer a joining node only after `member add`.
    if (options.join !== true) this.close();
  }
}
