/**
 * Decides when a replica whose state differed may give that state up. If all replicas differ and each did so at once,
 * they would wait for each other's data for ever. A replica therefore waits until a majority runs without it.
 */
import type { EndPoint } from '../spec/endpoint.js';
import type { ControlTransport } from './bootstrap/control-channel.js';
import type { ControlTable } from './bootstrap/control-table.js';
import { type Peer, PeerWatch } from './bootstrap/peer-watch.js';
import { nonVotersIn } from './bootstrap/quorum.js';
import { every, type Timers } from './environment.js';

/** Why the replica does not repair itself yet. */
export type RepairDelay = { readonly tag: 'backoff'; readonly leftMs: number } | { readonly tag: 'majority' };

/** What the wait needs. */
export interface RepairParts {
  readonly transport: Pick<ControlTransport, 'me' | 'sendAside'>;
  readonly control: ControlTable;
  readonly timers: Timers;
  /** The cluster ID in the data directory. */
  readonly birth: number;
  /** A random start for the numbers of the questions. */
  readonly question: number;
  /** The configured nodes of the cluster, or of this node's group. */
  readonly contacts: readonly EndPoint[];
  readonly backoffMs: number;
  readonly onDelay: (delay: RepairDelay) => void;
}

const pollMs = 200;

/** The majority must last for this many polls in a row. A peer that differs too then has had the time to stop. */
const steadyPolls = 15;

/** The members according to the newest configuration that a running peer reports. */
const membersAmong = (peers: readonly Peer[]): readonly EndPoint[] | undefined =>
  peers
    .flatMap(({ answers, incarnations }) => (answers ? (incarnations ?? []) : []))
    .toSorted((a, b) => b.configuration - a.configuration)[0]
    ?.voters.map(({ address }) => address);

/** A peer that has lost or given up its own state answers too, but has nothing to copy. */
const isMajority = (peers: readonly Peer[], members: readonly EndPoint[]): boolean => {
  const running = peers.filter(({ address, answers, isWaiting }) => answers && !isWaiting && members.includes(address));
  const nonVoters = nonVotersIn(running.map(({ address, incarnations }) => [address, incarnations] as const));
  return 2 * (running.length - nonVoters.length) > members.length;
};

/** Calls `done` once the backoff is over and a majority runs. Until then, it takes the node's place as `peers`. */
export const awaitRepair = (parts: RepairParts, done: () => void): void => {
  const { transport, control, timers, contacts, backoffMs, onDelay } = parts;
  const watch = control.set('peers', new PeerWatch(transport, parts.question, parts.birth));
  let members = contacts;
  let steady = 0;
  const poll = (): void => {
    onDelay({ tag: 'majority' });
    const stop = every(timers, pollMs, () => {
      const { peers } = watch;
      members = membersAmong(peers) ?? members;
      steady = isMajority(peers, members) ? steady + 1 : 0;
      if (steady < steadyPolls) {
        const others = [...new Set([...contacts, ...members])].filter((node) => node !== transport.me);
        watch.askIncarnations(others);
        watch.ask(others);
        return;
      }
      stop();
      control.set('peers', undefined);
      done();
    });
  };
  // A watch asks for incarnations only if it has some to report. This node votes in no configuration.
  watch.incarnations = () => ({ life: 0, configuration: 0, voters: [] });
  if (backoffMs === 0) poll();
  else {
    onDelay({ tag: 'backoff', leftMs: backoffMs });
    timers.at(timers.nowMs() + backoffMs, poll);
  }
};
