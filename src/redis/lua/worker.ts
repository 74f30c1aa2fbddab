/** The entry point of a worker thread that runs scripts. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { Interpreter } from './interpreter/interpreter.js';
import type { Job, ScriptLimits, WorkerMessage } from './jobs.js';

/** WebAssembly memory never shrinks, so a thread whose memory grew beyond this is replaced. */
const keptBytesMax = 48 * 1024 * 1024;

const port = parentPort as MessagePort;
const send = (message: WorkerMessage): void => port.postMessage(message);
const interpreter = new Interpreter((workerData as ScriptLimits).memoryBytesMax);

port.on('message', (job: Job) => {
  const result = interpreter.perform(job);
  // A script that hit a limit may also have left large buffers outside the interpreter's memory.
  send({ tag: 'done', result, isBloated: result.tag === 'stopped' || interpreter.memoryBytes > keptBytesMax });
});
send({ tag: 'ready' });
