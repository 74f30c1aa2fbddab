/** Machines whose date is wrong (docs/nodes.md). */
import type { EndPoint } from '../../../spec/endpoint.js';
import { type Fault, type FaultWorld, onSchedule } from './fault.js';

const hourMs = 3_600_000;

/** Typical date errors, such as from a missed synchronization, a wrong time zone, a typo or a dead battery. */
const dateErrorsMs = [5_000, 90_000, hourMs, 24 * hourMs, 50 * 365 * 24 * hourMs];

/** Stops `hosts`; the result starts them again. */
const stop = ({ control, random, fired }: FaultWorld, hosts: readonly EndPoint[], reboots: boolean): (() => void) => {
  const starts = hosts.flatMap((host) => {
    const start = control.restart(host, reboots);
    if (start !== undefined && reboots) control.reboot(host, random.fork());
    return start ?? [];
  });
  if (starts.length > 0) fired();
  return () => {
    for (const start of starts) start();
  };
};

/**
 * The dates of a fixed minority of the machines, at least one, are set ahead or back while their nodes run. Then that
 * node or the whole cluster restarts, with or without a reboot.
 */
export const date: Fault = {
  share: 1 / 4,
  begin: (world) => {
    const { control, random, hosts } = world;
    const first = random.int(0, hosts.length - 1);
    const count = Math.max(1, Math.floor((hosts.length - 1) / 2));
    const minority = [...hosts, ...hosts].slice(first, first + count);
    return {
      heal: onSchedule(world, { wait: { minMs: 20, maxMs: 300 }, spell: { minMs: 1, maxMs: 400 } }, () => {
        const host = random.pick(minority);
        control.setDateError(host, random.pick([-1, 1]) * random.pick(dateErrorsMs));
        return stop(world, random.chance(0.3) ? hosts : [host], random.chance(0.6));
      }),
    };
  },
};
