/** Loads the NATS client, which is an optional peer dependency, and connects. */
import { UsageError } from '../../platform/outcome.js';
import type { Queue } from './nats/queue.js';
import { type ServerFlags, serverSettingsOf } from './server-settings.js';

const packages = ['transport-node', 'jetstream', 'kv', 'obj'].map((name) => `@nats-io/${name}@3.4`).join(' ');

const loadQueue = async (): Promise<typeof Queue> => {
  try {
    return (await import('./nats/queue.js')).Queue;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code?.endsWith('MODULE_NOT_FOUND') !== true || !message.includes('@nats-io/')) throw error;
    throw new UsageError(`Campaigns need the NATS client, so install it beside ironkeel: npm install ${packages}`);
  }
};

/** Runs `use` with an open queue, and closes it. With `log`, the queue waits out outages of the server. */
export const withQueue = async <A>(
  flags: ServerFlags,
  use: (queue: Queue) => Promise<A>,
  log?: (line: string) => void,
): Promise<A> => {
  const queue = await (await loadQueue()).open(serverSettingsOf(flags), log);
  try {
    return await use(queue);
  } finally {
    await queue.close();
  }
};
