/** The V8 flags that keep a node within its memory limit, in real processes. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { isFlagFree } from '../../src/cli/commands/serve/garbage.js';
import { patiently, startStore } from './processes.js';
import { asUnderParentLimit } from './resident.js';

const garbage = new URL('../../dist/src/cli/commands/serve/garbage.js', import.meta.url).href;

const youngGenerationGrows = async (flags: readonly string[]): Promise<boolean> => {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { limitYoungGeneration } from '${garbage}';
    limitYoungGeneration();
    const size = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size;
    // The first collection commits the second of its two halves. On a busy machine, any collection may
    // add several MiB of pages until the next one. Only growth lasts, and it doubles both halves.
    const [grownBytes, kept] = [4 * Math.max(size(), 2 ** 20), []];
    const sizes = Array.from({ length: 100 }, () => {
      kept.push(Array.from({ length: 10_000 }, (_, n) => ({ n })));
      return size();
    });
    console.log(Math.min(...sizes.slice(50)) >= grownBytes);`;
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--input-type=module', '-e', program]);
  return stdout.includes('true');
};

it.for([
  ['stays small under a small limit on a parent cgroup', asUnderParentLimit(2 ** 29), false],
  ['grows under a large one', asUnderParentLimit(2 ** 32), true],
  ["grows to the operator's size", [...asUnderParentLimit(2 ** 29), '--max-semi-space-size=32'], true],
] as const)('the young generation %s', async ([, flags, grows]) => {
  expect(await youngGenerationGrows(flags)).toBe(grows);
});

it.for([
  ['shrinks under a parent limit of 512 MiB', 2 ** 29, true],
  ['keeps its size under one of 1 GiB', 2 ** 30, false],
] as const)('a young generation that has grown %s', async ([, limit, isSmall]) => {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { limitYoungGeneration } from '${garbage}';
    globalThis.kept = Array.from({ length: 500_000 }, (_, n) => ({ n }));
    limitYoungGeneration();
    console.log(String(getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size));`;
  const flags = [...asUnderParentLimit(limit), '--input-type=module', '-e', program];
  const bytes = Number((await promisify(execFile)(process.execPath, flags)).stdout);
  expect(bytes).toBeGreaterThan(0);
  expect(bytes < 2 ** 22, `it has ${bytes} bytes`).toBe(isSmall);
});

it.for([
  ['count in the heap limit under 4 GiB', 2 ** 32, [], true],
  ['keep their own limit under 512 MiB', 2 ** 29, [], false],
  ["follow the operator's flag", 2 ** 32, ['--no-external-memory-accounted-in-global-limit'], false],
] as const)('buffers %s', async ([, limit, given, isChanged]) => {
  const program = `
    import { cachedDataVersionTag as digestOfFlags } from 'node:v8';
    import { countBuffersInHeapLimit } from '${garbage}';
    const before = digestOfFlags();
    countBuffersInHeapLimit();
    console.log(String(digestOfFlags() !== before));`;
  const flags = [...asUnderParentLimit(limit), ...given, '--input-type=module', '-e', program];
  expect(await promisify(execFile)(process.execPath, flags)).toMatchObject({ stdout: `${isChanged}\n`, stderr: '' });
});

it('short-lived garbage causes no full collection close to the limit', async () => {
  const program = `
    import { PerformanceObserver, constants } from 'node:perf_hooks';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { collectGarbageNear } from '${garbage}';
    let forced = 0;
    new PerformanceObserver((list) => {
      forced += list.getEntries().filter(({ detail }) => detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED).length;
    }).observe({ entryTypes: ['gc'] });
    process.memoryUsage.rss = () => 500 * 2 ** 20;
    collectGarbageNear(512 * 2 ** 20);
    for (let round = 0; round < 30; round++, await sleep(25))
      for (let i = 0; i < 10_000; i++) globalThis.last = new Array(30).fill(i);
    console.log(String(forced));`;
  const flags = ['--min-semi-space-size=32', '--max-semi-space-size=32', '--input-type=module', '-e', program];
  expect((await promisify(execFile)(process.execPath, flags)).stdout.trim()).toBe('0');
});

it.for([
  ['limits the young generation under 512 MiB', 2 ** 29, '--semi-space-growth-factor=1'],
  ['counts buffers in the heap limit under 4 GiB', 2 ** 32, '--external-memory-accounted-in-global-limit'],
] as const)('serve %s', async ([, limit, flag]) => {
  const logFlags = `
    import v8 from 'node:v8';
    import { syncBuiltinESMExports } from 'node:module';
    const set = v8.setFlagsFromString;
    v8.setFlagsFromString = (flag) => {
      set(flag);
      console.error(JSON.stringify({ time: new Date(), level: 'info', node: '', event: flag }));
    };
    syncBuiltinESMExports();`;
  const execArgv = [...asUnderParentLimit(limit), `--import=data:text/javascript,${encodeURIComponent(logFlags)}`];
  const { nodes } = await startStore({ system: 'ironkv', nodes: 1, execArgv });
  await expect.poll(() => nodes[0].log().map(({ event }) => event), patiently).toContain(flag);
});

// On another V8, a node silently leaves these flags alone. Check their effects there, and then update `isFlagFree`.
it('this V8 has every flag that a node sets at run time', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['--v8-options']);
  const flags = [
    'concurrent-array-buffer-sweeping',
    'external-memory-accounted-in-global-limit',
    'heap-growing-percent',
    'memory-saver-mode',
    'semi-space-growth-factor',
    'stress-incremental-marking',
  ];
  expect(flags.filter((flag) => !isFlagFree(flag) || !stdout.includes(`  --${flag} (`))).toEqual([]);
});

it('V8 shrinks the heap on request, in an incremental collection', async () => {
  const program = `
    import { beginShrinking } from '${new URL('../../dist/src/platform/heap.js', import.meta.url).href}';
    const timer = setInterval(() => undefined, 1000);
    gc();
    globalThis.registry = new FinalizationRegistry(() => clearInterval(timer));
    registry.register({}, undefined);
    console.log('begin');
    beginShrinking();`;
  const flags = ['--trace-gc', '--expose-gc', '--no-memory-reducer', '--input-type=module', '-e', program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, flags);
  expect(stdout).toMatch(/begin\n.*Incremental Mark-Compact \(reduce\)/s);
  expect(stderr).toBe('');
});
