/** Carries warnings from worker threads to the main thread, because only one thread evaluates each state. */
import { randomUUID } from 'node:crypto';
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';

type Warn = (line: string) => void;

/** The `warn` option of a worker thread. */
export const reportingTo = (name: string): Warn => {
  const channel = new BroadcastChannel(name).unref();
  return (line) => channel.postMessage(line);
};

/** Runs `search` with the name of a channel. Everything reported there reaches `warn` before the search returns. */
export const withThreadWarnings = async <T>(
  warn: Warn | undefined,
  search: (name: string) => Promise<T>,
): Promise<T> => {
  const channel = new BroadcastChannel(randomUUID());
  channel.onmessage = ({ data }) => warn?.(data);
  try {
    return await search(channel.name);
  } finally {
    // Node accepts a channel here, although its types do not.
    const next = () => receiveMessageOnPort(channel as unknown as MessagePort);
    for (let queued = next(); queued !== undefined; queued = next()) warn?.(queued.message);
    channel.close();
  }
};
