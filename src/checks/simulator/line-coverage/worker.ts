/** A campaign's worker that records coverage. V8 counts only the code that it compiles after the recording begins. */
import { type MessagePort, workerData } from 'node:worker_threads';
import { recordCoverage } from './recorder.js';

const { coveragePort } = workerData as { readonly coveragePort: MessagePort };
const finish = await recordCoverage();
coveragePort.once('message', async () => coveragePort.postMessage(await finish()));
await import('../campaign/worker.js');
