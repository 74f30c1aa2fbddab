/** Stores on real volumes that are far smaller than their memory. */
import { mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systemDisk, writeAll } from '../../src/host/disk.js';
import { Volume } from '../../src/node/storage/volume.js';
import { isVolumeLimit } from '../../src/node/storage/volume-limit.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { sized } from '../campaign-size.js';
import { expectHealthy, patiently, startStore } from '../quota/processes.js';
import { canMount, fill, freeBytesOf, newVolume } from './small-volume.js';

const mebibyte = 2 ** 20;

/** Inline commands are limited to 64 KiB. */
const value = 'v'.repeat(60_000);

const quotaOf = (node: NodeProcess): number =>
  Number(node.log().findLast(({ event }) => event === 'quota')?.limitBytes);

/** Writes new keys until one is refused, and returns their names. */
const writeUntilRefused = async (node: NodeProcess, prefix: string): Promise<string[]> => {
  const keys: string[] = [];
  for (;;) {
    const reply = await redis(node, `SET ${prefix}${keys.length} ${value}`);
    if (reply.startsWith('-OOM')) return keys;
    expect(reply).toBe('+OK');
    keys.push(`${prefix}${keys.length}`);
  }
};

const overwrite = async (node: NodeProcess, key: string, rounds: number): Promise<void> => {
  const write = async (): Promise<void> => {
    for (let count = 0; count < rounds; count++) expect(await redis(node, `SET ${key} ${value}`)).toBe('+OK');
  };
  await Promise.all([write(), write(), write(), write()]);
};

const engines = [
  { system: 'ironrsm', application: 'kv' },
  { system: 'raft', application: 'kv' },
  { system: 'wormpaxos', application: 'kv' },
  { system: 'ironkv' },
  { system: 'ironkv-replicated', groups: ['g1'] },
];

describe.runIf(canMount)('on a volume of 32 MiB', () => {
  it.each(sized(engines.slice(0, 1), engines))(
    '$system refuses writes in time, and serves and restarts even after another program has filled it',
    async (engine) => {
      const volume = await newVolume(32);
      mkdirSync(join(volume, 'data'));
      const prepare = async ({ dataDir = '' }) => {
        rmSync(dataDir, { recursive: true, force: true });
        symlinkSync(join(volume, 'data'), dataDir);
      };
      const cluster = await startStore({ ...engine, nodes: 1, prepare });
      let node = cluster.node('r1');
      const keys = await writeUntilRefused(node, 'a');
      expect(quotaOf(node)).toSatisfy(isVolumeLimit);
      expect(keys.length * value.length).toBeGreaterThan(2.5 * mebibyte);

      for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
        fill(volume);
        // The first round passes more bytes through the WAL than the reserve holds.
        await overwrite(node, 'a0', signal === 'SIGKILL' ? 80 : 5);
        expectHealthy([node]);
        await node.end(signal);
        fill(volume);
        node = await cluster.restart(node);
        expect(await redis(node, 'DBSIZE')).toBe(`:${keys.length}`);
      }
      expect(await redis(node, `SET another ${value}`)).toMatch(/^-OOM/);
      expect(await redis(node, `DEL ${keys.join(' ')}`)).toBe(`:${keys.length}`);
      const fewer = await writeUntilRefused(node, 'b');
      expect(fewer.length).toSatisfy((count: number) => count > 0 && count < keys.length);

      rmSync(fill(volume));
      await expect.poll(() => redis(node, `SET another ${value}`), patiently).toBe('+OK');
      expectHealthy([node]);
    },
    120_000,
  );

  const volumeOn = async (writesCheckpoints = true) => {
    const root = await newVolume(32);
    const directory = join(root, 'data');
    mkdirSync(directory);
    const open = (): Volume =>
      new Volume({ disk: systemDisk, directory, storeBytes: () => 0, writesCheckpoints, isRunning: () => true });
    const write = ({ disk }: Volume, name: string, bytes: number): void => {
      const file = disk.open(join(directory, name), 'w');
      try {
        writeAll(disk, file, Buffer.alloc(bytes), 0, bytes);
      } finally {
        disk.close(file);
      }
    };
    const volume = open();
    volume.start();
    return { root, directory, volume, open, write, reserve: join(directory, 'disk-reserve') };
  };

  it('the space of a deleted checkpoint returns to the reserve, and not to the other program', async () => {
    const { root, directory, volume, write, reserve } = await volumeOn();
    for (let round = 0; round < 3; round++) {
      fill(root);
      write(volume, 'state.1.2', 10 * mebibyte);
      volume.disk.remove(join(directory, 'state.1.2'));
    }
    expect(statSync(reserve).size).toBeGreaterThan(15.4 * mebibyte);
    expect(() => write(volume, 'state.1.3.draft', 17 * mebibyte)).toThrow('ENOSPC');
    volume.disk.remove(join(directory, 'state.1.3.draft'));
    // After a checkpoint that did not fit, the reserve is kept for the next start.
    expect(() => write(volume, 'a.1.000003.journal', mebibyte)).toThrow('ENOSPC');
    expect(statSync(reserve).size).toBeGreaterThan(15.4 * mebibyte);
    volume.close();
  });

  it('the unfinished checkpoint of a crashed process makes room for the next one', async () => {
    const { root, volume, open, write } = await volumeOn();
    fill(root);
    write(volume, 'state.1.2.draft', 10 * mebibyte);
    volume.close();
    const next = open();
    expect(() => write(next, 'state.2.1.draft', 12 * mebibyte)).not.toThrow();
    next.close();
  });

  it('a node without checkpoints keeps its reserve for its next start', async () => {
    const { root, volume, write, reserve } = await volumeOn(false);
    const { size } = statSync(reserve);
    fill(root);
    expect(() => write(volume, 'a.1.000001.journal', mebibyte)).toThrow('ENOSPC');
    expect(statSync(reserve).size).toBe(size);
    volume.close();
  });

  it('an operator who deletes the reserve gets its space, and the limit ignores foreign files', async () => {
    const { root, volume, reserve } = await volumeOn();
    rmSync(reserve);
    writeFileSync(join(dirname(reserve), 'trace.json'), Buffer.alloc(12 * mebibyte));
    for (let count = 0; count < 3; count++) volume.check();
    expect([freeBytesOf(root), volume.limitBytes]).toEqual([20 * mebibyte, 2 * mebibyte + 2]);
    volume.close();
  });
});
