/** Faults in which a disk loses data that it had made durable. */
import type { EndPoint } from '../../../spec/endpoint.js';
import { type Fault, type FaultWorld, onSchedule, type Schedule } from './fault.js';

const schedule: Schedule = { wait: { minMs: 60, maxMs: 400 }, spell: { minMs: 1, maxMs: 150 } };

/**
 * The share of rollbacks during which the other hosts restart too. They must then detect the rollback from what their
 * disks record about the victim's progress.
 */
const outageShare = 0.3;

const restartOthers = ({ hosts, control }: FaultWorld, victim: EndPoint): void => {
  for (const host of hosts) if (host !== victim) control.restart(host, false)?.();
};

/** A host is killed, and restarts on an older copy of its disk, as after the restore of a VM or a volume. */
export const rollback: Fault = {
  share: 1 / 3,
  begin: (world) => {
    const { hosts, control, random, time, fired } = world;
    let victim = random.pick(hosts);
    let restore: ReturnType<typeof control.copyDisk>;
    let isHealed = false;
    const copySoon = (): void => {
      restore = undefined;
      time.after(random.between(0, schedule.wait.minMs), () => {
        if (isHealed) return;
        victim = random.pick(hosts);
        restore = control.copyDisk(victim);
      });
    };
    copySoon();
    const endSpells = onSchedule(world, schedule, () => {
      const start = restore?.();
      if (start === undefined) return copySoon;
      fired();
      return () => {
        if (random.chance(outageShare)) restartOthers(world, victim);
        start();
        copySoon();
      };
    });
    return {
      heal: () => {
        isHealed = true;
        endSpells();
      },
    };
  },
};

/** A host is killed, and the end of its WAL is cut off or has a flipped bit, which looks like a torn write. */
export const truncate: Fault = {
  share: 1 / 4,
  begin: (world) => ({
    heal: onSchedule(world, schedule, () => {
      const start = world.control.truncateWal(world.random.pick(world.hosts));
      if (start === undefined) return () => undefined;
      world.fired();
      return start;
    }),
  }),
};
