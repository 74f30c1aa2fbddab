/** Who runs a node after a restart, and what the node reports about it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';
import { type CheckLevel, InitViolation, serveNode } from '../../src/operations/real-node/serve.js';
import type { SystemDefinition } from '../../src/refinement/definition.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { lock } from '../../systems/lock/system.js';
import { type LockTypes, lockSystem } from '../lock/lock.js';

const nodes = [1, 2].map((i) => ({ id: `n${i}`, address: endPoint(`127.0.0.1:700${i}`) }));
const config: ClusterConfig = {
  cluster: 'test',
  system: 'lock',
  application: undefined,
  nodes,
  parameters: {},
  network: { datagramBytesMax: 1200, inboxMessagesMax: 64 },
};

/** Runs two nodes until the lock has moved, and restarts one with `restore`. */
const restart = async (restore: SystemDefinition<LockTypes>['restore'], check: CheckLevel, understudy: boolean) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-understudy-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const network: SimulatedNetwork = new SimulatedNetwork((datagram) => setImmediate(() => network.deliver(datagram)));
  const reports: string[] = [];
  const start = async (i: number) => {
    const ignore = (): undefined => undefined;
    const started = await serveNode(
      { ...lockSystem, restore },
      lock,
      config,
      {
        me: endPoint(`127.0.0.1:700${i}`),
        check,
        understudy,
        dgram: network.dgram,
        dataDir: join(directory, String(i)),
        onRefused: ({ violation, goesOn }) => reports.push(`${violation.code}, ${goesOn ? 'goes on' : 'stops'}`),
        onNoRestore: () => reports.push('no restore'),
        objection: ignore,
        onBirth: ignore,
        onReturning: ignore,
        onExcluded: ignore,
        onWaiting: ignore,
        onStateNotWritten: ignore,
      },
      undefined,
    );
    if (E.isLeft(started)) throw new Error(started.left);
    onTestFinished(() => started.right.close());
    return started.right;
  };
  const [first, second] = await Promise.all([start(1), start(2)]);
  await vi.waitUntil(() => second.stats().steps > 1, 20_000);
  first.halt();
  await first.close();
  const node = await start(1);
  await vi.waitUntil(() => node.stats().steps > 0, 20_000);
  return { reports, isUnderstudy: node.observed().isUnderstudy, violations: node.stats().violations };
};

const throwing = (): never => {
  throw new Error('a bug');
};

describe.each(['inline', 'off'] as const)('a restarted node with --check %s', (check) => {
  it('runs its restored host', async () => {
    expect(await restart(lockSystem.restore, check, true)).toEqual({ reports: [], isUnderstudy: false, violations: 0 });
  });

  it.each([
    ['STATE_MISMATCH', () => undefined],
    ['HOST_THREW', throwing],
  ])('reports a faulty restore as %s, and runs the protocol only if it may', async (code, restore) => {
    expect(await restart(restore, check, true)).toEqual({
      reports: [`${code}, goes on`],
      isUnderstudy: true,
      violations: 1,
    });
    await expect(restart(restore, check, false)).rejects.toThrow(InitViolation);
  });

  it('reports a missing restore, which is no violation', async () => {
    expect(await restart(undefined, check, false)).toEqual({
      reports: ['no restore'],
      isUnderstudy: true,
      violations: 0,
    });
  });
});
