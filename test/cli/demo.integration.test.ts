import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isBankRight } from '../../src/cli/demo/bank.js';
import { Ledger } from '../../src/tools/ledger.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

describe('the ledger of acknowledged requests', () => {
  it('contradicts a counter below its acknowledged increments, and one above all that were sent', () => {
    const ledger = new Ledger();
    for (const known of [true, true, false]) ledger.incremented('count', known);
    expect(ledger.acknowledged).toBe(2);
    expect(ledger.unknown).toBe(1);
    expect([2, 3].map((n) => ledger.contradiction('count', n))).toEqual([undefined, undefined]);
    const low = ledger.contradiction('count', 0);
    expect(low).toEqual({ key: 'count', found: 0, atLeast: 2, atMost: 3 });
    expect(low && ledger.lost(low)).toBe(2);
    const high = ledger.contradiction('count', 4);
    expect(high && ledger.lost(high)).toBe(0);
  });

  it('contradicts a key that holds an older value than the last acknowledged one', () => {
    const ledger = new Ledger();
    ledger.wrote('note', 3, true);
    ledger.wrote('note', 6, false);
    expect([3, 6].map((n) => ledger.contradiction('note', n))).toEqual([undefined, undefined]);
    const old = ledger.contradiction('note', 0);
    expect(old && ledger.lost(old)).toBe(1);
    expect(ledger.contradiction('note', 9)).toBeDefined();
    expect(ledger.keys()).toEqual(['note']);
  });
});

const goodBank = { proof: 'proved', overdraftRefused: true, deposits: 60, balance: 60, violations: 0 } as const;

it.each([
  [{}, true],
  [{ proof: 'not run' }, true],
  [{ proof: 'failed' }, false],
  [{ overdraftRefused: false }, false],
  [{ violations: 1 }, false],
  [{ balance: 61 }, false],
  [{ deposits: 59, balance: 59 }, false],
] as const)('the demo judges a bank run with %o as %s', (change, isRight) => {
  expect(isBankRight({ ...goodBank, ...change })).toBe(isRight);
});

/** Whether a process runs. One that has ended, and whose new parent has not asked how, does not. */
const isRunning = (pid: number): boolean => {
  try {
    process.kill(pid, 0);
  } catch {
    return false;
  }
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    // No Linux, or it has ended meanwhile.
    return process.platform !== 'linux';
  }
};

describe('the demo', () => {
  let bench: Bench;
  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  it('proves a service, kills leaders and moves a shard under load, loses nothing, and ends by itself', async () => {
    // As on Windows, every signal to a child kills it at once.
    const abrupt = bench.file(
      'abrupt.cjs',
      `const { prototype } = require('node:child_process').ChildProcess, { kill } = prototype;
      prototype.kill = function () { return kill.call(this, 'SIGKILL'); };`,
    );
    const words = ['demo', '--seconds', '4', '--json'];
    const { code, stdout, stderr } = await bench.startWith({ execArgv: ['--require', abrupt] }, words).ended;
    expect({ code, stderr }).toMatchObject({ code: 0 });
    const result = lastJson(stdout);
    expect(result).toMatchObject({ ok: true, command: 'demo', violations: 0, lost: 0, contradictions: 0, nodes: 3 });
    expect(Number(result.requestsAnswered)).toBeGreaterThan(100);
    expect(result.stepsChecked).toBe(result.steps);
    expect(result.bank).toEqual(goodBank);
    expect(stderr).toMatch(/PROVED: bank[\s\S]*"status":409[\s\S]*Killing the leader, [abc],/);
    expect(result.bug).toMatchObject({ understudies: 3 });
    expect(stderr).toContain('the protocol takes over from the host code');
    expect(stderr).toContain('Killing the leader');
    expect(stderr).toMatch(/cannot join cluster "demo"[^\n]* has lost its state/);
    expect(stderr).toMatch(/It recovers in \d+ ms/);
    expect(result.shard).toMatchObject({ lost: 0, contradictions: 0, violations: 0, failed: 0 });
    expect((result.shard as { keysMoved: number }).keysMoved).toBeGreaterThan(0);
  });

  it('says how to install a missing solver, and continues without the proof', async () => {
    const hiding = bench.file(
      'no-solver.cjs',
      `const Module = require('node:module'), resolve = Module._resolveFilename;
      Module._resolveFilename = (name, ...rest) => resolve.call(Module, name === 'z3-solver' ? './absent' : name, ...rest);`,
    );
    const template = readFileSync(new URL('../../templates/replicated/system.ts', import.meta.url), 'utf8');
    const program = bench.file(
      'prove.mjs',
      `import { proveBank } from '${new URL('../../dist/src/cli/demo/bank.js', import.meta.url)}';
      console.log(await proveBank(process.argv[2], console.log));`,
    );
    const options = { program, env: { NODE_OPTIONS: `--require ${JSON.stringify(hiding)}` } };
    const { code, stdout } = await bench.startWith(options, [
      bench.file('bank.mts', template.replaceAll('NAME', 'bank')),
    ]).ended;
    expect(code).toBe(0);
    expect(stdout).toMatch(/solver is not installed.*npm install[\s\S]*continues without the proof\.\nnot run\n$/);
  });

  it.runIf(isCampaign)('leaves no process behind when it is killed itself', async () => {
    const demo = bench.start('demo', '--seconds', '20');
    await demo.printed('clients increment');
    const pids = [...demo.stdout.matchAll(/process (\d+)/g)].map((m) => Number(m[1]));
    expect(pids).toHaveLength(3);
    demo.child.kill('SIGKILL');
    await expect.poll(() => pids.filter(isRunning), { timeout: 40_000 }).toEqual([]);
  });
});
