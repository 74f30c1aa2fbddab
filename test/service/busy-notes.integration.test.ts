/** The watchdog interrupts a long call, so that the node can tell its peers that it is busy. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { Bench } from '../cli/command-line.js';
import { serviceCluster } from './releases.js';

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

/** Each request computes until a dozen notes are due, and counts how often its scratch space has changed under it. */
const watcher = `import { S, service } from 'ironkeel';
const counting = (isChanged) => ({ returns: S.nat, read: () => {
  let count = 0;
  for (const endMs = Date.now() + 1500; Date.now() < endMs; ) for (let i = 0; i < 1000; i++) if (isChanged()) count++;
  return count;
} });
const encoder = new TextEncoder();
const text = 'x'.repeat(32);
export default service({ name: 'watcher', init: 0, requests: {
  text: counting(() => encoder.encode(text).some((byte) => byte !== 120)),
  match: counting(() => /(x+)/.test(text) && encoder.encode(text) && RegExp.$1 !== text),
  pool: counting(() => {
    const [first, second] = [Buffer.from(text), Buffer.from(text)];
    return first.buffer === second.buffer && second.byteOffset !== first.byteOffset + text.length;
  }),
} });`;

it('the notes leave the scratch space of the interrupted request as it was', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const module = bench.file('watcher.mjs', watcher);
  const cluster = await serviceCluster(bench, 'raft', 'test', 'ab');
  await cluster.serve('ab', module);
  const client = await connect(cluster.config(module), { timeoutMs: 120_000 });
  onTestFinished(() => client.close());
  const counts = { text: await client.text(), match: await client.match(), pool: await client.pool() };
  expect(counts).toEqual({ text: 0, match: 0, pool: 0 });
});
