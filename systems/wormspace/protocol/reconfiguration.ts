/**
 * How the servers replace a chain: they seal its epoch, and write the next chain to a Paxos register (README.md,
 * "Reconfiguration"). After Vertical Paxos (Lamport, Malkhi and Zhou, 2009) and CORFU (Balakrishnan et al., 2012).
 */
import { add, type Packet } from '../../../src/protocol/index.js';
import { configurationSegmentOf, ownerKeyOf } from '../shared/addresses.js';
import { backoffPeriodsMax, promptRoundsMax, quorumOf } from '../shared/configuration.js';
import { ballotsPerRound, type Chain, encodeChain, type Message, type WormMessage } from '../shared/messages.js';
import { fetchOf, isChainServer, positionOf } from './chain.js';
import { begin } from './library.js';
import { type Link, type Node, type Step, serverIndex, silently, to, toServers } from './state.js';
import { trimmedThrough } from './store.js';

const withLink = (s: Node, changes: Partial<Link>): Node => ({ ...s, link: { ...s.link, ...changes } });

const isFromPeer = (s: Node, { source }: Packet<WormMessage>): boolean =>
  isChainServer(s) && serverIndex(s, source) >= 0;

/** The indices of this server and of those whose heartbeats it has received recently. */
const liveServers = (s: Node, nowMs: number): readonly number[] =>
  s.link.heardMs.flatMap((heardMs, index) =>
    index === serverIndex(s, s.me) || nowMs - heardMs <= s.constants.parameters.registerSuspectMs ? [index] : [],
  );

/** A new process gives every peer a full period to report, and abandons the seals that it was collecting. */
export const bootedLink = (link: Link, nowMs: number): Link => ({
  ...link,
  seals: null,
  heardMs: link.heardMs.map(() => nowMs),
  heartbeatAtMs: nowMs,
});

const adopt = (s: Node, chain: Chain): Step => {
  if (chain.epoch <= s.link.chain.epoch) return silently(s);
  // A member that was in sync in the head's epoch has every committed value, so it needs no state transfer.
  const isInSync = chain.members.includes(serverIndex(s, s.me)) && s.link.synced === chain.base;
  const synced = isInSync ? chain.epoch : s.link.synced;
  // The register of this epoch stays, because other servers may not have learned its value yet.
  const store = trimmedThrough(s.store, configurationSegmentOf(chain.epoch - 1));
  const state = withLink({ ...s, store }, { chain, synced, cursor: 0, sealedMs: null, seals: null, joining: false });
  return { state, sends: fetchOf(state) };
};

export const heartbeatDueMs = (s: Node): number =>
  isChainServer(s) && s.constants.roles.server.length > 1 ? s.link.heartbeatAtMs : Infinity;

/** Sends the heartbeats, and repeats a `fetch` or `seal` that may have been lost. */
export const heartbeat = (s: Node, nowMs: number): Step => {
  const { chain, seals } = s.link;
  const live = liveServers(s, nowMs);
  // A server that cannot reach some member would break the chain that it joins.
  const joins = positionOf(s) < 0 && chain.members.every((member) => live.includes(member));
  const messages: WormMessage[] = [{ tag: 'heartbeat', chain, joins }];
  if (seals !== null) messages.push({ tag: 'seal', chain });
  return {
    state: withLink(s, { heartbeatAtMs: add(nowMs, s.constants.parameters.registerHeartbeatMs) }),
    sends: [
      ...messages.flatMap((message) => toServers(s, message)).filter(({ target }) => target !== s.me),
      ...fetchOf(s),
    ],
  };
};

export const observe = (s: Node, packet: Packet<Message<'heartbeat'>>, nowMs: number): Step | undefined => {
  if (!isFromPeer(s, packet)) return undefined;
  const { chain, joins } = packet.message;
  const heardMs = s.link.heardMs.with(serverIndex(s, packet.source), nowMs);
  const joining = s.link.joining || (joins && chain.epoch === s.link.chain.epoch && positionOf(s) === 0);
  return adopt(withLink(s, { heardMs, joining }), chain);
};

/**
 * The extra wait of a sealed server. Every proposal that fails raises the round of the next chain's register, so that
 * round counts the failures of all servers. Servers wait for different times, so that one of them can finish.
 */
const backoffMs = (s: Node): number => {
  if (s.link.sealedMs === null) return 0;
  const { registerResendMs, registerSuspectMs } = s.constants.parameters;
  const register = s.store.cells.get(ownerKeyOf(configurationSegmentOf(s.link.chain.epoch + 1)));
  const failures = Math.floor((register?.promised ?? 0) / ballotsPerRound) - promptRoundsMax;
  if (failures <= 0) return 0;
  const longestMs = Math.min(registerResendMs * 2 ** failures, backoffPeriodsMax * registerSuspectMs);
  const servers = s.constants.roles.server.length;
  return Math.ceil((longestMs * (servers + serverIndex(s, s.me) + 1)) / (2 * servers));
};

const isProposing = (s: Node): boolean => [...s.library.operations.values()].some(({ caller }) => caller === null);

/** The policy for `retry`. Without the backoff, a proposal would use up its attempts before slow replies arrive. */
export const retryDueMs = (s: Node): number => {
  const waitMs = backoffMs(s);
  return (s.library.retryAtMs ?? Infinity) + (waitMs > 0 && isProposing(s) ? waitMs : 0);
};

/** The policy for `reconfigure`. Safety does not depend on it. */
export const wantsNewChain = (s: Node, nowMs: number): boolean => {
  if (!isChainServer(s)) return false;
  const { chain, sealedMs, joining } = s.link;
  const live = liveServers(s, nowMs);
  if (live.length < quorumOf(s.constants)) return false;
  const waitMs = backoffMs(s);
  // A second proposal would preempt this server's own.
  if (waitMs > 0 && isProposing(s)) return false;
  if (sealedMs !== null) return nowMs - sealedMs > s.constants.parameters.registerSuspectMs + waitMs;
  return positionOf(s) >= 0 && (joining || chain.members.some((member) => !live.includes(member)));
};

/** Seals this server's epoch, and asks all servers to seal it. */
export const reconfigure = (s: Node, nowMs: number): Step | undefined =>
  isChainServer(s)
    ? {
        state: withLink(s, { sealedMs: nowMs, seals: s.link.heardMs.map(() => null) }),
        sends: toServers(s, { tag: 'seal', chain: s.link.chain }),
      }
    : undefined;

/** A sealed server neither passes requests nor gets in sync in that epoch, so its answer stays true. */
export const seal = (before: Node, packet: Packet<Message<'seal'>>, nowMs: number): Step | undefined => {
  const { chain } = packet.message;
  if (!isFromPeer(before, packet) || chain.epoch < before.link.chain.epoch) return undefined;
  const s = adopt(before, chain).state;
  return {
    state: withLink(s, { sealedMs: s.link.sealedMs ?? nowMs }),
    sends: [to(s, packet.source, { tag: 'sealed', epoch: chain.epoch, synced: s.link.synced })],
  };
};

export const countSeal = (s: Node, packet: Packet<Message<'sealed'>>): Step | undefined => {
  const { chain, seals } = s.link;
  const from = serverIndex(s, packet.source);
  if (seals === null || seals[from] !== null || packet.message.epoch !== chain.epoch) return undefined;
  return silently(withLink(s, { seals: seals.with(from, packet.message.synced) }));
};

/** The highest `synced` of the sealed servers; `undefined` until a majority has sealed. */
const baseOf = (s: Node): number | undefined => {
  const synced = s.link.seals?.filter((epoch) => epoch !== null) ?? [];
  return synced.length >= quorumOf(s.constants) ? Math.max(...synced) : undefined;
};

/** The policy for `propose`: the sealed and the live servers, old members first, behind a head that is in sync. */
export const preferredMembers = (s: Node, nowMs: number): readonly (readonly number[])[] => {
  const { chain, seals } = s.link;
  const base = baseOf(s);
  if (seals === null || base === undefined) return [];
  const live = liveServers(s, nowMs);
  const members = [...new Set([...chain.members, ...seals.keys()])].filter(
    (index) => seals[index] !== null || live.includes(index),
  );
  const head = members.find((index) => seals[index] === base) as number;
  return [[head, ...members.filter((index) => index !== head)]];
};

/** Writes the next chain to its register. The write ends with a heartbeat that announces the register's winner. */
export const propose = (s: Node, nowMs: number, members: readonly number[]): Step | undefined => {
  const { chain, seals } = s.link;
  const base = baseOf(s);
  if (seals === null || base === undefined || seals[members[0] as number] !== base) return undefined;
  const servers = new Set(members.filter((index) => seals[index] !== undefined));
  if (servers.size !== members.length || servers.size < quorumOf(s.constants)) return undefined;
  const epoch = chain.epoch + 1;
  const owner = encodeChain({ epoch, members, base });
  const call = { op: 'alloc', segment: configurationSegmentOf(epoch), owner } as const;
  return begin(withLink(s, { seals: null }), null, 0, call, nowMs);
};
