/** Measures a cluster for the planner: its owners, their sizes and their load. */
import { groupContactsOf } from '../../../../src/client/group-transport.js';
import { entryBytes } from '../../../../src/key-value/quota.js';
import type { Transport } from '../../../../src/network/transport.js';
import { type ClusterConfig, clientSocketFor } from '../../../../src/operations/config/cluster-file.js';
import type { OwnerFill } from '../../../../src/redis/owner-fills.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../../src/spec/groups.js';
import { E } from '../../../../src/spec/prelude.js';
import type { KvMessage, Message } from '../../shared/messages.js';
import { quotaInCounters } from '../../shared/size-report.js';
import { covers, movesUnderWay, ownedParts, silentHosts } from '../coverage.js';
import { addressingOf } from '../groups.js';
import { type ClientOptions, openClientTransport } from '../port.js';
import { ownedRanges } from '../rebalance.js';
import { type HostAnswer, type HostStatus, statusOver } from '../status.js';
import { type Observation, spanOf } from './by-load.js';
import { type Owner, type Span, sumOf } from './owners.js';
import { askSizes, nextPageAt, partsIn } from './sizes.js';

/** A cluster in which no range is moving. */
export interface Survey {
  readonly owners: readonly Owner[];
  /** The names of the members that did not answer. */
  readonly silent: readonly string[];
  readonly load: Observation;
  /** Equal in two surveys if the same owners have the same ranges. */
  readonly layout: string;
}

/** Generous, because a cluster that needs rebalancing has busy hosts. */
const answerTimeoutMs = 3000;

/** Why there is no survey during a move: its keys and its load would be counted at both ends, or at neither. */
export const moving = 'ranges are being moved';

type Sizes = Pick<Owner, 'usedBytes' | 'limitBytes' | 'parts' | 'reportsSizes'>;

/** The sizes of a host without size reports. They lack the second copy of each key. */
const estimated = ({ ranges }: HostAnswer): Sizes => {
  const parts = ranges.flatMap(({ load, ...range }) =>
    load === null ? [] : [{ ...spanOf(range), bytes: load.bytes + load.keys * entryBytes('', '') }],
  );
  return { parts, usedBytes: sumOf(parts, ({ bytes }) => bytes), limitBytes: 0, reportsSizes: false };
};

const hasSameRanges = (parts: Owner['parts'], status: HostStatus): boolean => {
  const outline = (spans: readonly Span[]): string =>
    JSON.stringify(
      spans.flatMap(({ lo, hi }, i) => [
        ...(spans[i - 1]?.hi === lo ? [] : [lo]),
        ...(spans[i + 1]?.lo === hi ? [] : [hi]),
      ]),
    );
  return outline(parts) === outline(ownedParts([status], '', null));
};

const layoutOf = (statuses: readonly HostStatus[]): string =>
  JSON.stringify([statuses.map(({ address, standing }) => [address, standing]), ownedParts(statuses, '', null)]);

/** Reads a cluster over its own socket, one call at a time. It follows changes of the membership. */
export class Surveyor {
  readonly #config: ClusterConfig;
  readonly #transport: Transport<KvMessage>;
  #hosts: readonly EndPoint[];
  /** The public keys of the hosts that have joined. */
  readonly #keys = new Map<EndPoint, string>();

  private constructor(config: ClusterConfig, transport: Transport<KvMessage>) {
    this.#config = config;
    this.#transport = transport;
    this.#hosts = addressingOf(config).hosts;
  }

  /** `Left` explains why no socket could be opened. */
  static async open(config: ClusterConfig): Promise<E.Either<string, Surveyor>> {
    const opened = await openClientTransport({ ...clientSocketFor(config), ...addressingOf(config) });
    return E.isLeft(opened) ? opened : E.right(new Surveyor(config, opened.right));
  }

  /** How another client can reach the cluster as last surveyed, even if every configured node has left since. */
  get contacts(): Pick<ClientOptions, 'hosts' | 'groups' | 'keys'> {
    const { groups, keys: learned = this.#keys } = groupContactsOf(this.#transport) ?? {};
    const { keys } = this.#config;
    return { hosts: this.#hosts, groups, keys: keys && { ...keys, members: new Map([...learned, ...keys.members]) } };
  }

  /** `Left` explains why there is no usable measurement at the moment. */
  async survey(): Promise<E.Either<string, Survey>> {
    const before = await this.#atRest();
    if (E.isLeft(before)) return before;
    const statuses = before.right;
    const silent = this.#silent(statuses);
    if (silent.length === 0 && !covers(ownedParts(statuses, '', null), '', null)) return E.left(moving);
    const firsts = await this.#firstPages(statuses);
    const reported: Owner[] = [];
    for (const [host, { address, answer, standing }] of statuses.entries()) {
      if (answer === undefined || standing === 'left') continue;
      const name = this.#nameOf(address);
      const sizes = await this.#sizes(address, answer, firsts.get(address));
      if (sizes === undefined) return E.left(`${name} did not answer`);
      if (sizes === moving) return E.left(moving);
      reported.push({
        host,
        address,
        name,
        isLeaving: standing === 'leaving',
        isMeasured: sizes.limitBytes > 0,
        ...sizes,
      });
    }
    // A short move can start and end between two reports, and its keys would then be counted twice, or not at all.
    if (reported.some(({ host, parts }) => !hasSameRanges(parts, statuses[host] as HostStatus))) return E.left(moving);
    // A new owner gets its quota a moment after it joins, and must not look boundless until then.
    const limitBytes = Math.min(...reported.map((owner) => owner.limitBytes || Infinity));
    const owners = reported.map((owner) => (owner.isMeasured ? owner : { ...owner, limitBytes }));
    return E.right({ owners, silent, load: ownedRanges(statuses), layout: layoutOf(statuses) });
  }

  /** The fill of every member, also during moves. */
  async fills(): Promise<readonly OwnerFill[]> {
    const statuses = await statusOver(this.#transport, this.#hosts, answerTimeoutMs);
    const members = statuses.filter(({ standing }) => standing === 'member' || standing === 'leaving');
    const pages = await this.#firstPages(members);
    return members.map(({ address }) => {
      const page = pages.get(address);
      return { name: this.#nameOf(address), keys: page?.keys, ...(page && quotaInCounters(page.counters)) };
    });
  }

  close(): Promise<void> {
    return this.#transport.close();
  }

  #nameOf(host: EndPoint): string {
    return this.#config.nodes.find(({ address }) => address === host)?.id ?? groupNameOf(host) ?? host;
  }

  #silent(statuses: readonly HostStatus[]): readonly string[] {
    return silentHosts(statuses).map((host) => this.#nameOf((statuses[host] as HostStatus).address));
  }

  /** The statuses of the hosts in the roster, if enough of them answer and none is moving a range. */
  async #atRest(): Promise<E.Either<string, readonly HostStatus[]>> {
    const all = await statusOver(this.#transport, this.#hosts, answerTimeoutMs);
    const listed = all.filter(({ standing }) => standing !== undefined);
    const members = listed.filter(({ standing }) => standing !== 'left');
    if (members.length === 0 || members.filter(({ answer }) => answer).length < Math.min(2, members.length))
      return E.left(`${this.#silent(all).join(', ')} did not answer`);
    // A configured host that has not joined would delay every survey by the timeout.
    this.#hosts = listed.map(({ address }) => address);
    for (const { address, key } of listed.flatMap(({ answer }) => answer?.hosts ?? []))
      if (key !== '') this.#keys.set(address, key);
    const moves = movesUnderWay(all);
    const stalled = all[moves.find(({ recipientAnswers }) => !recipientAnswers)?.recipient ?? -1];
    if (stalled !== undefined)
      return E.left(`a range is being moved to ${this.#nameOf(stalled.address)}, which did not answer`);
    return moves.length > 0 ? E.left(moving) : E.right(listed);
  }

  #firstPages(statuses: readonly HostStatus[]): ReturnType<typeof askSizes> {
    const answering = statuses.flatMap(({ address, answer }) => (answer === undefined ? [] : [address]));
    return askSizes(this.#transport, answering, answerTimeoutMs);
  }

  /** Fetches the rest of a report. Returns `undefined` if the host stops answering. */
  async #sizes(
    address: EndPoint,
    answer: HostAnswer,
    first: Message<'status'> | undefined,
  ): Promise<Sizes | typeof moving | undefined> {
    const pages: Message<'status'>[] = [];
    for (let page = first, from: Uint8Array = new Uint8Array(); page !== undefined;) {
      const quota = quotaInCounters(page.counters);
      if (quota === undefined) return estimated(answer);
      if (page.moves.length > 0) return moving;
      pages.push(page);
      const next = nextPageAt(page);
      if (next === null) return { ...quota, parts: partsIn(pages), reportsSizes: true };
      // A page that makes no progress would cause an endless loop.
      if (Buffer.compare(next, from) <= 0) break;
      from = next;
      page = (await askSizes(this.#transport, [address], answerTimeoutMs, from)).get(address);
    }
    return undefined;
  }
}
