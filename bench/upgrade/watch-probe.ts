/** Finds out through a node's Redis port whether its cluster has key versions. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';

/** Whether EXEC aborts after a write of the value that the watched key already had. Waits while the node is loading. */
export const noticesSameValue = async (port: number): Promise<boolean> => {
  const redis = new Redis({ host: '127.0.0.1', port, retryStrategy: () => null });
  const commitsAfter = async (between: () => Promise<unknown>): Promise<boolean> => {
    await redis.watch('watched');
    await between();
    return (await redis.multi().set('watched', 'same').exec()) !== null;
  };
  try {
    await redis.set('watched', 'same');
    if (!(await commitsAfter(() => redis.get('watched')))) throw new Error('EXEC aborted although nothing changed');
    if (await commitsAfter(() => redis.set('watched', 'other'))) throw new Error('EXEC missed another value');
    await redis.set('watched', 'same');
    return !(await commitsAfter(() => redis.set('watched', 'same')));
  } finally {
    redis.disconnect();
  }
};

/** Waits until the node's WATCH uses key versions. `false` if it still does not after two minutes. */
export const awaitKeyVersions = async (port: number): Promise<boolean> => {
  for (const endMs = performance.now() + 120_000; performance.now() < endMs; await sleep(50))
    if (await noticesSameValue(port)) return true;
  return false;
};
