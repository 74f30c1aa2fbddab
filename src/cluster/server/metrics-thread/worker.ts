/** The entry point of the metrics port's thread. A node waits for it at startup, so it imports little. */
import { write } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { watchStalls } from '../../../tools/status/disk-watch.js';
import { logWriter } from '../log.js';
import { MetricsPort } from '../metrics-port.js';
import type { Answered, Asked, Listening, ThreadSettings } from './messages.js';
import { Relay } from './relay.js';

const lookMs = 250;

const { address, connectionsMax, diskCalls, log } = workerData as ThreadSettings;
const tell = (message: Listening | Asked): void => parentPort?.postMessage(message);
const relay = new Relay((path) => tell({ path }));
parentPort?.on('message', ({ path, answer }: Answered) => relay.answered(path, answer));

// A worker's `process.stderr` goes through the main thread. The log may also be on the stalled disk, so do not wait.
const writeEvent = log && logWriter(log.node, log.minimum, (line) => write(2, line, () => undefined));
const compareStall = watchStalls((fields) =>
  writeEvent?.({ timeMs: Date.now(), level: 'warn', event: 'diskStalled', fields }),
);

const look = (): void => {
  relay.look(Atomics.load(diskCalls, 0), performance.now());
  compareStall(relay.blockedMs);
};
setInterval(look, lookMs);

const answerTo = (path: string): ReturnType<Relay['answerTo']> => {
  look();
  return relay.answerTo(path);
};
const taken = await MetricsPort.take(address, answerTo, connectionsMax);
tell(typeof taken === 'string' ? taken : taken.port);
