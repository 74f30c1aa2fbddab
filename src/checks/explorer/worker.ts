/** A thread of a parallel exploration. */
import { statSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import { packed, unpacked } from './packed-states.js';
import { Share } from './share.js';
import { type Asked, loadModel, type ThreadData, type WorkerMessage } from './worker-protocol.js';

/** A thread that starts late could load a file that the user has edited meanwhile, and then check another model. */
const refuseChangesSince = (timeMs: number): void => {
  registerHooks({
    resolve: (specifier, context, next) => {
      const resolved = next(specifier, context);
      if (resolved.url.startsWith('file:') && statSync(new URL(resolved.url)).mtimeMs > timeMs)
        throw new Error(`${resolved.url} has changed since the search began`);
      return resolved;
    },
  });
};

if (parentPort !== null) {
  const port = parentPort;
  const { source, loadedAtMs, ...data } = workerData as ThreadData;
  if (loadedAtMs !== undefined) refuseChangesSince(loadedAtMs);
  const share = new Share(data, await loadModel(source));
  port.on('message', (asked: Asked) => {
    const reply = share.obey(asked.tag === 'take' ? { ...asked, states: unpacked(asked.states) } : asked);
    const told: WorkerMessage = reply.tag === 'given' ? { ...reply, states: packed(reply.states) } : reply;
    port.postMessage(told);
  });
  port.postMessage({ tag: 'ready' } satisfies WorkerMessage);
}
