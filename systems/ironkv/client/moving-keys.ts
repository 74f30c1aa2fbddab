/**
 * Tells keys of different owners from keys that a move has separated for a while, so that `--resp-split` splits only
 * the former. Pieces travel in ascending order. Until a move has passed a command's last key, the owner of that key is
 * therefore the sender, and its status alone decides.
 */
import { eventLoop } from '../../../src/network/event-loop.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { textOfKey } from '../shared/commands.js';
import type { RangeStatus } from '../shared/messages.js';
import { sharedMs, statusTimeoutMsOf } from './moving-tags.js';
import { type ClientOptions, openClientTransport } from './port.js';
import { type HostAnswer, type Pages, pagesUntil, statusOver } from './status.js';

type HostMap = Pick<HostAnswer, 'ranges' | 'moves'>;

/** Resolves to whether a request that got `KEYS_APART` may succeed if it is repeated. Keys are ascending key texts. */
export type KeysProbe = (keys: readonly string[]) => Promise<boolean>;

const isBelow = (key: string, hi: Uint8Array | null): boolean => hi === null || key < textOfKey(hi);

/** The ranges that hold any of the ascending `keys`. */
const rangesOf = ({ ranges }: HostMap, keys: readonly string[]): readonly RangeStatus[] => {
  let at = 0;
  return ranges.filter(({ hi }) => {
    const from = at;
    while (at < keys.length && isBelow(keys[at] as string, hi)) at++;
    return at > from;
  });
};

const ownsLast = (map: HostMap, keys: readonly string[]): boolean =>
  (rangesOf(map, keys.slice(-1))[0]?.load ?? null) !== null;

/** Whether the owner of the last key has all keys, or has sent the others in a move that includes the rest. */
const keepsTogether = (map: HostMap, keys: readonly string[]): boolean => {
  const [sent, ...others] = rangesOf(map, keys).filter(({ load }) => load === null);
  if (sent === undefined) return true;
  if (others.length > 0 || sent.hi === null || (keys[0] as string) < textOfKey(sent.lo)) return false;
  const sentUpTo = textOfKey(sent.hi);
  return map.moves.some(
    ({ next, hi, recipient }) =>
      recipient === sent.host && next !== null && textOfKey(next) === sentUpTo && isBelow(keys.at(-1) as string, hi),
  );
};

/** Whether the ascending `keys` have several owners, and not only because their range is partly sent. */
export const stayApart = (maps: Iterable<HostMap>, keys: readonly string[]): boolean => {
  // Hosts answer at different moments, so two may claim the key. None does while its piece is in transit.
  const owners = [...maps].filter((map) => ownsLast(map, keys));
  return owners.length > 0 && !owners.some((map) => keepsTogether(map, keys));
};

/** It waits only for the last key's owner, so that another host which is down delays nothing. */
const mapsFor = async (cluster: ClientOptions, keys: readonly string[]): Promise<ReadonlyMap<EndPoint, HostMap>> => {
  const opened = await openClientTransport(cluster);
  if (E.isLeft(opened)) return new Map();
  const transport = opened.right;
  const timeoutMs = statusTimeoutMsOf(cluster);
  const hasOwner = (pages: Pages): boolean => pages.values().some((page) => ownsLast(page, keys));
  try {
    const pages = await pagesUntil(transport, cluster.hosts, { from: new Uint8Array(), timeoutMs }, hasOwner);
    if (hasOwner(pages) || pages.values().every(({ next }) => next === null)) return pages;
    const statuses = await statusOver(transport, cluster.hosts, timeoutMs);
    return new Map(statuses.flatMap(({ address, answer }) => (answer === undefined ? [] : [[address, answer]])));
  } finally {
    await transport.close();
  }
};

/** A probe that asks the hosts through a socket of its own. All commands share the answers for `sharedMs`. */
export const keysProbeOf = (cluster: ClientOptions): KeysProbe => {
  const known = new Map<EndPoint, HostMap & { readonly untilMs: number }>();
  let round: Promise<void> | undefined;
  const ask = async (keys: readonly string[]): Promise<void> => {
    for (const [host, { ranges, moves }] of await mapsFor(cluster, keys))
      known.set(host, { ranges, moves, untilMs: eventLoop.nowMs() + sharedMs });
  };
  const areApart = (keys: readonly string[]): boolean => {
    const nowMs = eventLoop.nowMs();
    return stayApart(
      known.values().filter(({ untilMs }) => nowMs < untilMs),
      keys,
    );
  };
  return async (keys) => {
    // A round that is in flight may not wait for the owner of these keys. The next one is likely to be their own.
    if (!areApart(keys)) await round;
    if (areApart(keys)) return false;
    round ??= ask(keys).finally(() => {
      round = undefined;
    });
    await round;
    return !areApart(keys);
  };
};
