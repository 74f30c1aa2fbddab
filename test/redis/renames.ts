/** A client that keeps renaming a key, as a queue's worker does. */
import type { PipelinedClient } from './pipelined-client.js';

/** Stores `count` keys that start with `prefix`. */
export const fill = async (client: PipelinedClient, prefix: string, count: number): Promise<void> => {
  await client.ask('MSET', ...Array.from({ length: count }, (_, i) => [`${prefix}${i}`, 'v']).flat());
};

/** Renames the first of two keys to the second and back, until `work` has ended or the key is gone. */
export const whileRenaming = async <A>(
  client: PipelinedClient,
  keys: readonly [string, string],
  work: () => Promise<A>,
): Promise<A> => {
  let isOver = false;
  const rename = async (): Promise<void> => {
    for (const names = [...keys]; !isOver; names.reverse())
      if ((await client.ask('RENAME', ...names)) !== '+OK') return;
  };
  const renaming = rename();
  try {
    return await work();
  } finally {
    isOver = true;
    await renaming;
  }
};
