/** Machines that reboot, so that their nodes cannot measure the downtime (docs/nodes.md). */
import type { EndPoint } from '../../../spec/endpoint.js';
import { type Fault, onSchedule } from './fault.js';

/**
 * All machines reboot at once, or one after the other. Half of the time the nodes are shut down cleanly first. Either
 * way, a disk may lose what was not synced.
 */
export const reboot: Fault = {
  share: 1 / 4,
  begin: (world) => {
    const { control, random, hosts, fired } = world;
    let rolling: EndPoint[] = [];
    const nextHosts = (): readonly EndPoint[] => {
      if (rolling.length === 0 && random.chance(0.5)) return hosts;
      if (rolling.length === 0) rolling = [...hosts];
      return rolling.splice(random.int(0, rolling.length - 1), 1);
    };
    return {
      heal: onSchedule(world, { wait: { minMs: 20, maxMs: 300 }, spell: { minMs: 1, maxMs: 300 } }, () => {
        const isClean = random.chance(0.5);
        const starts = nextHosts().flatMap((host) => control.restart(host, true, isClean) ?? []);
        if (starts.length > 0) fired();
        return () => {
          for (const start of starts) start();
        };
      }),
    };
  },
};
