/** Faults of hosts and of their clocks. */
import type { EndPoint } from '../../../spec/endpoint.js';
import type { DiskFault } from '../storage/simulated-disk.js';
import { type Fault, type FaultWorld, onSchedule } from './fault.js';

/** A host stalls for a while, as in a long GC pause or a VM migration. */
export const pause: Fault = {
  share: 1 / 2,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 30, maxMs: 600 }, spell: { minMs: 20, maxMs: 1_000 } }, () => {
      const host = world.random.pick(world.hosts);
      world.control.pause(host);
      return () => {
        if (world.control.resume(host)) world.fired();
      };
    }),
  }),
};

/** Simulated time by which a crash has happened, for a fault at full strength. */
const crashMsMax = 600;

/** A minority of the hosts stops permanently. */
export const crash: Fault = {
  share: 1 / 3,
  begin: ({ hosts, random, strength, time, control, fired }) => {
    const left = [...hosts];
    let healed = false;
    const minority = Math.floor((hosts.length - 1) / 2);
    const count = minority === 0 ? 0 : random.int(1, minority);
    for (let i = 0; i < count; i++) {
      const [host] = left.splice(random.int(0, left.length - 1), 1);
      time.after(random.between(0, crashMsMax) / strength, () => {
        if (host === undefined || healed) return;
        if (control.crash(host)) fired();
      });
    }
    return {
      heal: () => {
        healed = true;
      },
    };
  },
};

/** A host is killed and restarts without its state, often during bootstrap. */
export const forget: Fault = {
  share: 1 / 4,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 0, maxMs: 60 }, spell: { minMs: 1, maxMs: 150 } }, () => {
      const startAgain = world.control.forget(world.random.pick(world.hosts));
      if (startAgain === undefined) return () => undefined;
      world.fired();
      return startAgain;
    }),
  }),
};

/** Kills durable hosts. Returns a function that restarts them. */
const startedAgain = (world: FaultWorld, hosts: readonly EndPoint[], losesPower: boolean): (() => void) => {
  const starts = hosts.flatMap((host) => world.control.restart(host, losesPower) ?? []);
  if (starts.length > 0) world.fired();
  return () => {
    for (const start of starts) start();
  };
};

/** A durable host is killed and recovers from its disk. The packets in its inbox are lost. */
export const restart: Fault = {
  share: 1 / 3,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 0, maxMs: 300 }, spell: { minMs: 1, maxMs: 150 } }, () =>
      startedAgain(world, [world.random.pick(world.hosts)], false),
    ),
  }),
};

/** Some or all durable hosts lose power at once. Their disks may lose unsynced data. */
export const power: Fault = {
  share: 1 / 4,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 0, maxMs: 600 }, spell: { minMs: 1, maxMs: 150 } }, () => {
      const all = world.random.chance(0.3);
      return startedAgain(
        world,
        world.hosts.filter(() => all || world.random.chance(0.4)),
        true,
      );
    }),
  }),
};

const diskFaults: readonly DiskFault[] = ['EIO', 'ENOSPC', 'stall'];

/** A durable host's disk fails syncs or writes, stalls, or corrupts stored data. */
export const disk: Fault = {
  share: 1 / 4,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 0, maxMs: 800 }, spell: { minMs: 1, maxMs: 400 } }, () => {
      const { control, random, hosts, fired } = world;
      const host = random.pick(hosts);
      if (world.alwaysCorruptsDisks === true || random.chance(0.1)) return startedDamaged(world, host);
      const mend = control.spoil(host, random.pick(diskFaults));
      if (mend === undefined) return () => undefined;
      fired();
      return mend;
    }),
  }),
};

const startedDamaged = ({ control, fired }: FaultWorld, host: EndPoint): (() => void) => {
  if (!control.damage(host)) return () => undefined;
  fired();
  return control.restart(host, true) ?? (() => undefined);
};

/** A host's clock drifts for a while. At full strength, its rate is between half and twice the true rate. */
export const skew: Fault = {
  share: 1 / 2,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 0, maxMs: 400 }, spell: { minMs: 100, maxMs: 2_000 } }, () => {
      const host = world.random.pick(world.hosts);
      const factor = 1 + world.strength * world.random.next();
      world.control.setClockRate(host, world.random.chance(0.5) ? factor : 1 / factor);
      world.fired();
      return () => world.control.setClockRate(host, 1);
    }),
  }),
};

/** The longest jump of a clock, for a fault at full strength. */
export const jumpMsMax = 3_000;

/** A host's clock jumps forward, so the timers within the skipped interval fire at once. */
export const jump: Fault = {
  share: 1 / 2,
  begin: (world) => ({
    heal: onSchedule(world, { wait: { minMs: 50, maxMs: 1_000 }, spell: { minMs: 0, maxMs: 1 } }, () => {
      world.control.jumpClock(world.random.pick(world.hosts), world.random.between(1, world.strength * jumpMsMax));
      world.fired();
      return () => undefined;
    }),
  }),
};
