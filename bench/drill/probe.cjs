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
  const log = (event, ms) => console.error(JSON.stringify({ time: new Date(), event, ms: Math.round(ms) }));
  let [lastMs, lastWallMs] = [cpuMs(), performance.now()];
  setInterval(() => {
    const ms = cpuMs() - lastMs;
    lastMs += ms;
    if (ms > 30) log('stall', ms);
    // Time without the CPU explains an election that no stall does.
    const waitedMs = performance.now() - lastWallMs - ms;
    lastWallMs = performance.now();
    if (waitedMs > 250) log('blocked', waitedMs);
  }, 10).unref();
}
