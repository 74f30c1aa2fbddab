/** The settings of V8 in a node, each in a process of its own. */
import { spawnSync } from 'node:child_process';
import { describe, expect, it, onTestFinished } from 'vitest';
import { growthPercentOf } from '../../../src/cli/commands/serve/v8-flags.js';
import { Bench, lastJson } from '../command-line.js';

const isNode20 = process.versions.node.startsWith('20.');

const isNode24 = process.versions.node.startsWith('24.');

const megabyte = 1024 * 1024;

const engine = new URL('../../../dist/src/cli/commands/serve/v8-flags.js', import.meta.url).href;

// The tag of cached code is a digest of the options of V8 that differ from their defaults, but for those on threads.
const script = `
import { setTimeout } from 'node:timers/promises';
import { syncBuiltinESMExports } from 'node:module';
import v8, { cachedDataVersionTag as tag, setFlagsFromString } from 'node:v8';
import { tuneEngine } from '${engine}';
const has = (option) => { const was = tag(); setFlagsFromString(option); return tag() === was; };
const collected = async () => { gc(); await setTimeout(20); };
const [set, asked] = [setFlagsFromString, []];
v8.setFlagsFromString = (option) => { asked.push(option); set(option); };
syncBuiltinESMExports();
const first = tag();
tuneEngine(Number(process.env.CORES), globalThis.memoryBytes ?? 2 ** 31);
const told = { changed: asked.length > 0 || tag() !== first };
if (process.versions.node.startsWith('24.')) told.asked = [...asked];
else if (told.changed) {
  told.small = has('--heap-growing-percent=300') && has('--interrupt-budget=12000');
  told.young = has('--minor-gc-task-trigger=97');
  told.alone = ['--no-parallel-scavenge', '--no-concurrent-array-buffer-sweeping'].map((o) => asked.includes(o));
  told.inlinesLess = has('--max-inlined-bytecode-size-cumulative=400');
  globalThis.kept = Array.from({ length: 25 }, () => new Array(1 << 20).fill(0));
  await collected();
  told.large = has('--heap-growing-percent=0');
  globalThis.kept = undefined;
  await collected();
  told.smallAgain = has('--heap-growing-percent=300');
}
console.log(JSON.stringify(told));`;

const toldWith = (cores: number, ...options: readonly string[]): unknown => {
  const run = spawnSync(process.execPath, [...options, '--expose-gc', '--input-type=module'], {
    input: script,
    env: { CORES: String(cores) },
  });
  // V8 complains there of an option that it does not have.
  expect(String(run.stderr)).toBe('');
  return JSON.parse(String(run.stdout));
};

describe("a node's V8 configuration", () => {
  it('lets a heap grow by 48 MB at most, until it is so large that V8 decides', () => {
    expect([4, 16, 48, 96, 160, 161, 4000].map((mb) => growthPercentOf(mb * megabyte))).toEqual([
      300, 300, 100, 50, 30, 0, 0,
    ]);
  });

  it('follows the heap from one full collection to the next in Node 20, and counts buffers in Node 24', () => {
    const followed = { changed: true, small: true, young: true, large: true, smallAgain: true };
    const other = isNode24
      ? { changed: true, asked: ['--external-memory-accounted-in-global-limit'] }
      : { changed: false };
    expect(toldWith(2)).toEqual(isNode20 ? { ...followed, alone: [true, true], inlinesLess: true } : other);
  });

  it.runIf(isNode24)('keeps the full collections for buffers in a small container', () => {
    const small = '--import=data:text/javascript,globalThis.memoryBytes=2**29';
    expect(toldWith(2, small)).toEqual({ changed: false, asked: [] });
  });

  it.runIf(isNode20)('keeps parallel scavenging if there are enough cores', () => {
    expect(toldWith(3)).toMatchObject({ alone: [false, false], inlinesLess: false });
  });

  it.runIf(isNode20)('keeps the options with which Node was started', () => {
    const options = [
      '--heap_growing_percent=20',
      '--interrupt-budget=50000',
      '--minor-gc-task-trigger=50',
      '--max-inlined-bytecode-size-cumulative=920',
    ];
    expect(toldWith(2, ...options, '--parallel-scavenge', '--concurrent_array_buffer_sweeping')).toEqual({
      changed: false,
    });
  });

  it('is set by serve', async () => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const watcher = `const tag = require('node:v8').cachedDataVersionTag;
      const first = tag();
      process.on('exit', () => console.log(JSON.stringify({ changed: tag() !== first })));`;
    const execArgv = ['--require', bench.file('watcher.cjs', watcher)];
    const flags = ['--config', await bench.cluster(1), '--node', 'a', '--in-memory', '--trace-dir', bench.folder];
    const node = bench.startWith({ execArgv }, ['serve', ...flags]);
    await node.printed('"event":"ready"');
    node.child.kill('SIGTERM');
    expect(lastJson((await node.ended).stdout)).toEqual({ changed: isNode20 || isNode24 });
  });
});
