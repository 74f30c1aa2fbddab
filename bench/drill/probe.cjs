/**
 * Preloaded into the drill's nodes. It logs each long turn of the event loop, in the main thread's CPU time, so that a
 * busy machine does not inflate the figure. Linux only.
 */
const { openSync, readSync } = require('node:fs');
const { isMainThread } = require('node:worker_threads');

// The node sizes itself as in a container. The kernel enforces nothing, so the drill compares the peaks itself.
const limitMiB = Number(process.env.DRILL_LIMIT_MIB);
if (Number.isFinite(limitMiB)) process.constrainedMemory = () => limitMiB * 2 ** 20;

if (isMainThread) {
  const file = openSync('/proc/thread-self/schedstat', 'r');
  const text = Buffer.alloc(80);
  const cpuMs = () => Number.parseInt(text.toString('latin1', 0, readSync(file, text, 0, text.length, 0)), 10) / 1e6;
  let lastMs = cpuMs();
  setInterval(() => {
    const ms = cpuMs() - lastMs;
    lastMs += ms;
    if (ms > 30) console.error(JSON.stringify({ time: new Date(), event: 'stall', ms: Math.round(ms) }));
  }, 10).unref();
}
