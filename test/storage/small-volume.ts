/** Real volumes of a chosen size. Each is a tmpfs in a mount namespace of its own, which ends with the test. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

const unshare = [...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']), '--mount'];

/** Whether this machine lets a test mount a tmpfs. */
export const canMount = spawnSync('unshare', [...unshare, 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]).status === 0;

/** The root of a new volume. Other processes reach it through the process that holds the namespace. */
export const newVolume = async (mebibytes: number): Promise<string> => {
  const point = mkdtempSync(join(tmpdir(), 'ironkeel-volume-'));
  const script = `mount -t tmpfs -o size=${mebibytes}m tmpfs "$0" && echo mounted && exec cat`;
  const holder = spawn('unshare', [...unshare, 'sh', '-c', script, point], { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => {
    holder.kill('SIGKILL');
    rmSync(point, { recursive: true });
  });
  await once(holder.stdout, 'data');
  return `/proc/${holder.pid}/root${point}`;
};

export const freeBytesOf = (volume: string): number => {
  const { bavail, bsize } = statfsSync(volume);
  return bavail * bsize;
};

/** Takes all free space, as another program would. Returns the path of its file. */
export const fill = (volume: string): string => {
  const path = join(volume, 'filler');
  try {
    for (;;) appendFileSync(path, Buffer.alloc(2 ** 20));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
  return path;
};
