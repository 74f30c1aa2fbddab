/** Access control for a running node: its keys and administrators, which a reload changes (docs/adr/0016-keys.md). */
import { setTimeout as sleep } from 'node:timers/promises';
import { realTime } from '../../../host/real-time.js';
import type { KeyLimit } from '../../../network/encryption/key-ring.js';
import { MemberKeys } from '../../../network/encryption/member-keys.js';
import { anySender, type SenderIdentity } from '../../../network/sender-identity.js';
import type { Transport } from '../../../network/transport.js';
import type { Node } from '../../../node/node.js';
import { foundersOf } from '../../../refinement/definition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { baseVersion } from '../../../refinement/versions.js';
import { administratorAliases } from '../../../spec/administrator-aliases.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import type { ClusterConfig, SystemShape } from '../../config/cluster-file.js';
import { clusterSettingsOf } from '../cluster-settings.js';
import type { Readers } from '../reports/report-server.js';
import { type AccessMessage, accessMessageIn, encodeAccessMessage, paddingBytes } from './access-messages.js';
import { type AliasTable, aliasTable } from './alias-table.js';
import { addressesIn, isListed, storedIdentity, storeTerm, termIn } from './initial-administrators.js';
import { lastAdministrator, objectionToReload } from './reload-rules.js';
import { nodesIn, RemovalWatch } from './removal-watch.js';
import { removedNodesFile } from './removed-nodes-file.js';

const periodMs = 100;
const questionsMax = 20;

/** The member that receives these checks their source. All other packets are logged, and checked by every member. */
const groupCommands = new Set<unknown>(['groupChange', 'groupFound', 'groupIntroduce', 'transferLeadership']);

const sameAddresses = (a: readonly EndPoint[] = [], b: readonly EndPoint[] = []): boolean =>
  a.toSorted().join() === b.toSorted().join();

/** The access control of one process. Call `attach`, `settle` and `watch` in this order. */
export class NodeAccess<T extends HostTypes> {
  /** Absent if the cluster has no keys. */
  readonly memberKeys: MemberKeys | undefined;
  /** Whether a limited key may send a message. Until the system has set it, such a key may send nothing. */
  permits: (message: T['message'], limit: KeyLimit) => boolean = () => false;
  readonly #me: EndPoint;
  readonly #shape: SystemShape;
  readonly #removals: RemovalWatch | undefined;
  #config: ClusterConfig;
  #transport: Transport<T['message']> | undefined;
  #node: Node<T> | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** The administrators in the protocol's constants, without the aliases. */
  #initial: readonly EndPoint[] | undefined;
  #term: string | null;
  #termOfPeers: string | null | undefined;
  #hasReceived = false;
  #aliases: AliasTable | undefined;

  constructor(config: ClusterConfig, shape: SystemShape, me: EndPoint) {
    this.#config = config;
    this.#shape = shape;
    this.#me = me;
    this.#initial = config.administrators;
    this.#term = termIn(clusterSettingsOf(config, shape, {}));
    this.memberKeys = config.keys && new MemberKeys(config.keys);
    this.#removals =
      this.memberKeys &&
      new RemovalWatch({
        me,
        founders: foundersOf(config.nodes).map(({ address }) => address),
        listed: () => this.#config.nodes.map(({ address }) => address),
        keys: this.memberKeys,
        health: () => this.#node?.recoveredHealth,
        nowMs: realTime.nowMs,
        send: (target, message) => this.#send(target, message),
      });
  }

  /** The configuration as of the last reload. */
  get config(): ClusterConfig {
    return this.#config;
  }

  /** The current access rules for reading reports and copying the data directory. */
  readonly readers = (): Readers => ({
    ...this.#config,
    members: () => nodesIn(this.#node?.recoveredHealth),
    resolvesTo: (host, address) => this.#transport?.resolvesTo(host, address),
    ...(this.memberKeys && { keys: this.memberKeys.ring }),
  });

  /** The source under which the protocol sees a message; null if it must not see it. */
  readonly sourceFor = (source: EndPoint, message: T['message']): EndPoint | null => {
    if (!this.#hasValidKey(source)) return null;
    if (this.#config.keys?.limits !== undefined && !this.allows(source, (limit) => this.permits(message, limit)))
      return null;
    const alias = this.#aliases?.sources.get(source);
    if (alias === undefined) return source;
    if (alias === null || this.#shape.groups !== true) return alias;
    // At version 1 a member may run a build without aliases. It would refuse a logged command that the others execute.
    const allKnowAliases = (this.#node?.versions?.agreed ?? baseVersion) > baseVersion;
    return allKnowAliases || groupCommands.has((message as { readonly tag?: unknown }).tag) ? alias : source;
  };

  /** Who is behind a source that `sourceFor` has given; `undefined` if it has no channel. */
  readonly senderOf = (source: EndPoint): SenderIdentity | undefined => {
    if (this.memberKeys === undefined) return anySender;
    const key = this.#transport?.keyHeardFrom(this.targetFor(source) ?? source);
    return key === undefined ? undefined : this.memberKeys.senderWith(key);
  };

  /** Whether the key of `source` is valid, and either has no limit or passes `test`. Reports a key that does not. */
  allows(source: EndPoint, test: (limit: KeyLimit) => boolean): boolean {
    if (this.memberKeys === undefined) return true;
    const key = this.#transport?.keyHeardFrom(source);
    if (key === undefined) return false;
    const limit = this.memberKeys.limitOf(key);
    if (limit === undefined || test(limit)) return true;
    const warning = `a request of ${source} was dropped, because the key ${key} is limited to "only: ${limit}"`;
    this.#transport?.reportForbidden(source, warning);
    return false;
  }

  /** The address to which the protocol's packet for `target` goes; null if there is none. */
  readonly targetFor = (target: EndPoint): EndPoint | null => {
    const address = this.#aliases?.targets.get(target);
    return address === undefined ? target : address;
  };

  attach(transport: Transport<T['message']>): void {
    this.#transport = transport;
    transport.relayFor(() => [
      ...this.#config.nodes.map(({ address }) => address),
      ...nodesIn(this.#node?.recoveredHealth),
    ]);
  }

  /**
   * Finds the administrators that the protocol knows by their own addresses. `joins`: whether the cluster already runs.
   * `Left`: why the node cannot start.
   */
  async settle(
    dataDir: string | undefined,
    joins: boolean,
  ): Promise<E.Either<string, readonly EndPoint[] | undefined>> {
    if (this.#shape.changesAdministrators !== true) return E.right(this.#initial);
    const term = this.#shape.administrators === 'own' ? undefined : await this.#clusterTerm(dataDir, joins);
    if (term !== undefined && term !== this.#term && isListed(term)) {
      this.#term = term;
      this.#initial = addressesIn(term);
    }
    const problem = this.#setAdministrators(this.#config);
    return problem === undefined ? E.right(this.#initial) : E.left(problem);
  }

  /**
   * Asks again if no peer answered during `settle`. Returns whether the cluster began with other administrators than
   * this node assumed. The node must then call `store`, and start again.
   */
  async findsOtherInitial(): Promise<boolean> {
    if (this.#shape.changesAdministrators !== true || this.#shape.administrators === 'own') return false;
    const term = await this.#clusterTerm(undefined, true);
    if (term === undefined || term === this.#term || !isListed(term)) return false;
    this.#term = term;
    return true;
  }

  /**
   * Stores what `settle` learned from the peers, and reads the removed nodes. The directory must be locked. Throws a
   * `JournalWriteError`.
   */
  store(dataDir: string): void {
    this.#removals?.keepIn(removedNodesFile(dataDir));
    if (this.#termOfPeers === this.#term) storeTerm(dataDir, this.#config.cluster, this.#term);
  }

  /** Follows the membership of `node` until `close`. */
  watch(node: Node<T>): void {
    this.#node = node;
    const removals = this.#removals;
    const look = removals === undefined ? () => this.#learnNames() : () => removals.look();
    this.#timer = setInterval(look, periodMs).unref();
  }

  /**
   * The transport learns a new member's host name with its key. Without keys it would drop that member's datagrams
   * until a reload, and the member would never catch up.
   */
  #learnNames(): void {
    for (const address of nodesIn(this.#node?.recoveredHealth)) this.#transport?.knowName(address);
  }

  /** Applies the keys and administrators of `next`. `Left`: one sentence, and nothing has changed. */
  reload(next: ClusterConfig): E.Either<string, void> {
    const members = [this.#me, ...nodesIn(this.#node?.recoveredHealth)];
    const problem = objectionToReload(this.#config, next, this.#shape, members) ?? this.#setAdministrators(next);
    if (problem !== undefined) return E.left(problem);
    this.#config = next;
    if (next.keys !== undefined) this.memberKeys?.replace(next.keys);
    for (const address of [...next.nodes.map((node) => node.address), ...(next.administrators ?? [])])
      this.#transport?.knowName(address);
    return E.right(undefined);
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not about access. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = accessMessageIn(bytes);
    if (message?.tag === 'askInitial') {
      // Only a running node has compared its settings with the cluster's.
      if (message.padding.length === paddingBytes && (this.#node?.steps ?? 0) > 0 && isListed(this.#term))
        this.#send(source, { tag: 'initial', term: this.#term });
    } else if (message?.tag === 'initial') {
      if (this.#config.nodes.some(({ address }) => address === source)) this.#termOfPeers = message.term;
    } else if (message !== undefined) this.#removals?.receive(source, message);
    return message !== undefined;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** The transport holds back messages that arrive during recovery, when the removed nodes are not known yet. */
  #hasValidKey(source: EndPoint): boolean {
    if (this.#removals === undefined) return true;
    if (!this.#hasReceived) this.#removals.look();
    this.#hasReceived = true;
    return this.#transport?.keyHeardFrom(source) !== undefined;
  }

  /** A wrong result is safe, because the node compares all cluster-wide settings with its peers' before it joins. */
  async #clusterTerm(dataDir: string | undefined, joins: boolean): Promise<string | null | undefined> {
    const stored = storedIdentity(dataDir);
    if (stored?.birth != null) return termIn(stored.terms);
    for (let i = 0; joins && i < questionsMax; i++) {
      for (const { address } of this.#config.nodes)
        if (address !== this.#me) this.#send(address, { tag: 'askInitial', padding: new Uint8Array(paddingBytes) });
      await sleep(periodMs);
      if (this.#termOfPeers !== undefined) return this.#termOfPeers;
    }
    return joins ? stored && termIn(stored.terms) : undefined;
  }

  #setAdministrators({ administrators = [] }: ClusterConfig): string | undefined {
    const initial = this.#initial ?? [];
    const isSame = sameAddresses(initial, administrators);
    if (this.#shape.changesAdministrators !== true)
      return isSame
        ? undefined
        : `${this.#shape.name} cannot change "administrators" while it runs, so restore the list`;
    if (!isSame && administrators.length === 0) return lastAdministrator;
    if (!isSame && !isListed(this.#term))
      return 'the initial list of "administrators" is too long to be changed, so restore it';
    const aliases = aliasTable(initial, administrators);
    if (aliases === undefined)
      return `"administrators" can list at most ${administratorAliases.length} addresses besides the initial ones, so remove some`;
    this.#aliases = aliases;
    return undefined;
  }

  #send(target: EndPoint, message: AccessMessage): void {
    this.#transport?.sendAside(target, encodeAccessMessage(message));
  }
}
