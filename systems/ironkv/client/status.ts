/** Fetches the hosts' status: their maps, page by page, and the load on the ranges that they own. */
import { randomInt } from 'node:crypto';
import { askAll, type Question } from '../../../src/client/ask-all.js';
import type { Transport } from '../../../src/network/transport.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import {
  type HostEntry,
  type KvCounters,
  type KvMessage,
  kvCodec,
  type MembershipStatus,
  type Message,
  type MoveStatus,
  type RangeStatus,
  standings,
} from '../shared/messages.js';
import { addressingIn, type WithGroups } from './groups.js';
import { type ClientOptions, openClientTransport } from './port.js';

/** One host's status report. */
export interface HostAnswer {
  /** The host's whole delegation map. The host owns the ranges whose `load` is set; the other entries may be stale. */
  readonly ranges: readonly RangeStatus[];
  /** The host's roster. */
  readonly hosts: readonly HostEntry[];
  readonly moves: readonly MoveStatus[];
  readonly keys: number;
  readonly sessions: number;
  readonly counters: KvCounters;
}

/** A host and its report. `answer` is `undefined` if the host did not reply in time. */
export interface HostStatus {
  readonly address: EndPoint;
  readonly answer: HostAnswer | undefined;
  /** Its membership status in the newest reported roster, or `undefined` if it is not listed. */
  readonly standing: MembershipStatus | undefined;
}

const lowestKey = new Uint8Array();

/** One page of each host's status. */
export type Pages = ReadonlyMap<EndPoint, Message<'status'>>;

const pageQuestion = (
  from: Uint8Array,
  nonce: number,
): Omit<Question<KvMessage, Message<'status'>>, 'targets' | 'timeoutMs'> => ({
  message: { tag: 'statusRequest', nonce, from },
  answerIn: (message) => (message.tag === 'status' && message.nonce === nonce ? message : undefined),
  goneBy: ({ hosts }) => hosts.flatMap(({ address, standing }) => (standing === 'left' ? [address] : [])),
});

/** Requests one page from each target. The nonce filters out stale replies to earlier requests from the same port. */
export const askPage = (
  transport: Transport<KvMessage>,
  targets: readonly EndPoint[],
  from: Uint8Array,
  timeoutMs: number,
  nonce: number = randomInt(2 ** 32),
): Promise<Pages> => askAll(transport, kvCodec, { ...pageQuestion(from, nonce), targets, timeoutMs });

/** Whether a host answers within `timeoutMs`, with retries. Nothing else may read from `transport` meanwhile. */
export const doesAnswer = async (
  transport: Transport<KvMessage>,
  host: EndPoint,
  timeoutMs: number,
): Promise<boolean> => (await askPage(transport, [host], lowestKey, timeoutMs)).has(host);

/** Fetches the remaining pages of a host's map. Returns `undefined` if the host stops answering. */
const wholeAnswer = async (
  transport: Transport<KvMessage>,
  address: EndPoint,
  first: Message<'status'>,
  timeoutMs: number,
  nonce: number | undefined,
): Promise<HostAnswer | undefined> => {
  const ranges = [...first.ranges];
  let page = first;
  while (page.next !== null) {
    const next = (await askPage(transport, [address], page.next, timeoutMs, nonce)).get(address);
    // A page that makes no progress would cause an endless loop.
    if (next === undefined || (next.next !== null && Buffer.compare(next.next, page.next) <= 0)) return undefined;
    ranges.push(...next.ranges);
    page = next;
  }
  const { hosts, moves, keys, sessions, counters } = page;
  return { ranges, hosts, moves, keys, sessions, counters };
};

/** Orders rosters by age. The result grows whenever a host joins, starts to leave, or has left. */
const progressOf = (hosts: readonly HostEntry[]): number =>
  hosts.reduce((sum, { standing }) => sum + 1 + standings.indexOf(standing), 0);

/** The newest list of hosts among the answers. */
const rosterIn = (answers: Iterable<Pick<HostAnswer, 'hosts'>>): readonly HostEntry[] => {
  let newest: readonly HostEntry[] = [];
  for (const { hosts } of answers) if (progressOf(hosts) > progressOf(newest)) newest = hosts;
  return newest;
};

/** Requests one page from `hosts` and the other hosts that they list, but waits only until the pages are enough. */
export const pagesUntil = async (
  transport: Transport<KvMessage>,
  hosts: readonly EndPoint[],
  { from, timeoutMs }: { readonly from: Uint8Array; readonly timeoutMs: number },
  isEnough: (pages: Pages) => boolean,
): Promise<Pages> => {
  const ask = (targets: readonly EndPoint[], until: typeof isEnough): Promise<Pages> =>
    askAll(transport, kvCodec, { ...pageQuestion(from, randomInt(2 ** 32)), targets, timeoutMs, isEnough: until });
  const runningIn = (pages: Pages): readonly HostEntry[] =>
    rosterIn(pages.values()).filter(({ standing }) => standing !== 'left');
  const listsOthers = (pages: Pages): boolean => runningIn(pages).some(({ address }) => !hosts.includes(address));
  const first = await ask(hosts, (pages) => isEnough(pages) || listsOthers(pages));
  if (isEnough(first) || !listsOthers(first)) return first;
  const running = runningIn(first);
  for (const { address, key } of running) if (key !== '') transport.know(address, key);
  const addresses = running.map(({ address }) => address);
  return ask(addresses, isEnough);
};

/** Renumbers the hosts in a report from roster indices to positions in `asked`. */
const placed = (answer: HostAnswer, asked: readonly EndPoint[]): HostAnswer => {
  const placeOf = (index: number): number => {
    const address = answer.hosts[index]?.address;
    return address === undefined ? index : asked.indexOf(address);
  };
  return {
    ...answer,
    ranges: answer.ranges.map((range) => ({ ...range, host: placeOf(range.host) })),
    moves: answer.moves.map((move) => ({ ...move, recipient: placeOf(move.recipient) })),
  };
};

/**
 * Returns the status of all `hosts` in order, followed by any other hosts that they list. Host numbers in the reports
 * refer to that order. Nothing else may read from `transport` meanwhile. A map's pages are not a consistent snapshot.
 */
export const statusOver = async (
  transport: Transport<KvMessage>,
  hosts: readonly EndPoint[],
  timeoutMs: number,
  nonce?: number,
): Promise<readonly HostStatus[]> => {
  const firsts = new Map(await askPage(transport, hosts, lowestKey, timeoutMs, nonce));
  const named = rosterIn(firsts.values());
  for (const { address, key } of named) if (key !== '') transport.know(address, key);
  const others = named.map(({ address }) => address).filter((address) => !hosts.includes(address));
  const running = others.filter((other) => named.some((h) => h.address === other && h.standing !== 'left'));
  if (running.length > 0)
    for (const [address, first] of await askPage(transport, running, lowestKey, timeoutMs, nonce))
      firsts.set(address, first);
  // The caller and the cluster may have different names for a host. Listing both would report its keys as contested.
  const identityOf = (host: EndPoint): EndPoint =>
    named.some(({ address }) => address === host)
      ? host
      : (running.find((other) => transport.isSameHost(host, other)) ?? host);
  const known = hosts.map(identityOf);
  const asked = [...known, ...others.filter((other) => !known.includes(other))];
  const statuses: HostStatus[] = [];
  for (const address of asked) {
    const first = firsts.get(address);
    const whole = first === undefined ? undefined : await wholeAnswer(transport, address, first, timeoutMs, nonce);
    const standing = named.find((host) => host.address === address)?.standing;
    statuses.push({ address, answer: whole && placed(whole, asked), standing });
  }
  return statuses;
};

/**
 * Returns the status of the given hosts, followed by any other hosts that they list. `timeoutMs` limits each wait for
 * replies. `Left` means that no socket could be opened.
 */
export const askStatus = async (
  given: ClientOptions | WithGroups<ClientOptions>,
  timeoutMs: number,
  nonce?: number,
): Promise<E.Either<string, readonly HostStatus[]>> => {
  const options = { ...given, ...addressingIn(given) };
  const opened = await openClientTransport(options);
  if (E.isLeft(opened)) return opened;
  const statuses = await statusOver(opened.right, options.hosts, timeoutMs, nonce);
  await opened.right.close();
  return E.right(statuses);
};
