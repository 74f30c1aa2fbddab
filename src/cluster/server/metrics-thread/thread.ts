/**
 * Runs the metrics port on a thread of its own. A node syncs a fast disk on its main thread, so a sudden stall would
 * otherwise silence the port (docs/adr/0025-tuning.md).
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Answer, OpenPort } from '../metrics-port.js';
import type { Answered, Asked, Listening, ThreadSettings } from './messages.js';

/** Like `MetricsPort.take`. Rejects if the thread cannot start. `onError` reports its later failure. */
export const takeOnThread = async (
  settings: ThreadSettings,
  answerTo: (path: string) => Promise<Answer>,
  onError: (error: Error) => void,
): Promise<OpenPort | string> => {
  // Flags such as --import are meant for the main thread, whether they come from the command line or NODE_OPTIONS.
  const worker = new Worker(new URL('./worker.js', import.meta.url), { workerData: settings, execArgv: [], env: {} });
  worker.on('message', (asked: Listening | Asked) => {
    if (typeof asked === 'object')
      void answerTo(asked.path).then((answer) => worker.postMessage({ ...asked, answer } satisfies Answered));
  });
  const [port] = (await once(worker, 'message')) as [Listening];
  worker.on('error', onError);
  const close = async (): Promise<void> => void (await worker.terminate());
  if (typeof port === 'number') return { port, close };
  await close();
  return port;
};
