/** Temporary link faults: symmetric partitions, one-way partitions and clogged links. */

import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import { type ActiveFault, type Fault, type FaultWorld, onSchedule, type Schedule } from './fault.js';

const schedule: Schedule = { wait: { minMs: 30, maxMs: 600 }, spell: { minMs: 30, maxMs: 1_000 } };

const linkOf = (source: EndPoint, target: EndPoint): string => `${source} ${target}`;

/** Isolates one host, or splits the hosts at random. In a single-host cluster, the second group is empty. */
const split = ({ hosts, random }: FaultWorld): readonly [readonly EndPoint[], readonly EndPoint[]] => {
  const alone = random.pick(hosts);
  const anyHow = random.chance(0.5);
  const one = hosts.filter((host) => host === alone || (anyHow && host !== hosts[0] && random.chance(0.5)));
  const other = hosts.filter((host) => !one.includes(host));
  return other.length === 0 ? [[alone], hosts.filter((host) => host !== alone)] : [one, other];
};

const linksFrom = (sources: readonly EndPoint[], targets: readonly EndPoint[]): readonly string[] =>
  sources.flatMap((source) => targets.map((target) => linkOf(source, target)));

/** One link from a host of `sources` to one of `targets`. */
const linkBetween = (random: Random, sources: readonly EndPoint[], targets: readonly EndPoint[]): string | undefined =>
  targets.length === 0 ? undefined : linkOf(random.pick(sources), random.pick(targets));

/** Periodically cuts links between hosts, but not to clients. An episode counts once it has dropped a datagram. */
const cutting = (world: FaultWorld, draw: () => readonly string[]): ActiveFault => {
  let cut: ReadonlySet<string> = new Set();
  let counted = true;
  const heal = onSchedule(world, schedule, () => {
    cut = new Set(draw());
    counted = false;
    return () => {
      cut = new Set();
    };
  });
  return {
    takes: ({ source, target }) => {
      if (cut.size === 0 || !cut.has(linkOf(source, target))) return false;
      if (!counted) world.fired();
      counted = true;
      return true;
    },
    cuts: () => cut.size > 0,
    heal,
  };
};

/** Two groups of hosts cannot reach each other. */
export const partition: Fault = {
  share: 1 / 2,
  begin: (world) =>
    cutting(world, () => {
      const [one, other] = split(world);
      return [...linksFrom(one, other), ...linksFrom(other, one)];
    }),
};

/** Traffic is lost in one direction only, between two groups of hosts or on a single link. */
export const oneWay: Fault = {
  share: 1 / 2,
  begin: (world) =>
    cutting(world, () => {
      const [one, other] = split(world);
      if (world.random.chance(0.5)) return linksFrom(one, other);
      const link = linkBetween(world.random, one, other);
      return link === undefined ? [] : [link];
    }),
};

/** A link holds its datagrams back for a while, and then lets all of them go, in their order. */
export const clog: Fault = {
  share: 1 / 2,
  begin: (world) => {
    let link: string | undefined;
    let held: SimulatedDatagram[] = [];
    const heal = onSchedule(world, schedule, () => {
      const [one, other] = split(world);
      link = linkBetween(world.random, one, other);
      return () => {
        link = undefined;
        const released = held;
        held = [];
        if (released.length > 0) world.fired();
        for (const datagram of released) world.release(datagram);
      };
    });
    return {
      takes: (datagram) => {
        if (link === undefined || link !== linkOf(datagram.source, datagram.target)) return false;
        held.push(datagram);
        return true;
      },
      heal,
    };
  },
};
