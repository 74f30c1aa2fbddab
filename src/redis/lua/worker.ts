/** The entry point of a worker thread that runs scripts. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { Interpreter } from './interpreter/interpreter.js';
import type { ScriptLimits, WorkerMessage, WorkerOrder } from './jobs.js';

const limits = workerData as ScriptLimits;

/** WebAssembly memory never shrinks, so a thread whose memory grew beyond this is replaced. */
const keptBytesMax = Math.min(48 * 1024 * 1024, limits.concurrentBytesMax ?? Infinity);

const port = parentPort as MessagePort;
const send = (message: WorkerMessage): void => port.postMessage(message);
const interpreter = new Interpreter(limits.memoryBytesMax);

port.on('message', ({ job, memoryBytesMax }: WorkerOrder) => {
  interpreter.limitMemory(memoryBytesMax);
  const result = interpreter.perform(job);
  // A script that hit a limit may also have left large buffers outside the interpreter's memory.
  send({ tag: 'done', result, isBloated: result.tag === 'stopped' || interpreter.memoryBytes > keptBytesMax });
});
send({ tag: 'ready' });
