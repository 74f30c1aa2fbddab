/** The watchdog interrupts a long call, so that the node can tell its peers that it is busy. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

it.each([
  ['a probe', 'underProbe(probe, () => limiter.whileBusy(spin), [])'],
  ["the judge's clock", 'underOtherClock(() => limiter.whileBusy(spin))'],
])('a listener reads the real clock, also while the interrupted call has %s', async (_, call) => {
  const url = (path: string): string => JSON.stringify(new URL(`../../dist/src/${path}.js`, import.meta.url));
  const program = `import { ProcessLimiter } from ${url('operations/limiter/process-limiter')};
    import { Probe, underProbe } from ${url('protocol/purity/ambient')};
    import { underOtherClock } from ${url('refinement/host/other-clock')};
    const limiter = new ProcessLimiter({ cpuMsMax: 60_000, directory: undefined, isRestart: false });
    const probe = new Probe(0);
    const seen = [];
    limiter.onBusy(() => seen.push(performance.now()));
    const spin = () => { for (let i = 0; i < 1e9 && seen.length === 0; i++); };
    // The watchdog's thread starts only while the event loop runs.
    for (let round = 0; round < 50 && seen.length === 0; round++) {
      await new Promise((resolve) => setTimeout(resolve, 200));
      ${call};
    }
    console.log(JSON.stringify([seen[0] <= performance.now(), probe.source ?? null]));
    process.exit();`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  expect(JSON.parse(stdout)).toEqual([true, null]);
});
