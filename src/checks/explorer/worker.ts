/** A thread of a parallel exploration. */
import { parentPort, workerData } from 'node:worker_threads';
import { packed, unpacked } from './packed-states.js';
import { Share } from './share.js';
import { type Asked, loadModel, type ThreadData, type WorkerMessage } from './worker-protocol.js';

if (parentPort !== null) {
  const port = parentPort;
  const { source, ...data } = workerData as ThreadData;
  const share = new Share(data, await loadModel(source));
  port.on('message', (asked: Asked) => {
    const reply = share.obey(asked.tag === 'take' ? { ...asked, states: unpacked(asked.states) } : asked);
    const told: WorkerMessage = reply.tag === 'given' ? { ...reply, states: packed(reply.states) } : reply;
    port.postMessage(told);
  });
  port.postMessage({ tag: 'ready' } satisfies WorkerMessage);
}
