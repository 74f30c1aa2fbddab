/** `npm run bench -- wide`, and the check of recompilations that it shares with the report. */
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { assertNoRecompilationLoop, tracing } from '../../bench/report/recompilations.js';
import { suites } from '../../bench/wide/suites.js';
import { costTable, outgrown, type Result } from '../../bench/wide/table.js';
import { campaignOnly } from '../campaign-size.js';
import { isInstalled } from '../etcd/processes.js';

describe('the table', () => {
  const result = (name: string, isInput: boolean, cpuMs: Result['cpuMs'], store = 'IronKV'): Result => ({
    api: 'Redis',
    store,
    name,
    sizes: [100, 2000],
    unit: 'keys',
    isInput,
    cpuMs,
  });

  it('names the rows whose cost grows faster than their input', () => {
    const fair = [result('GET', false, [1, 2]), result('MGET', true, [1, 30])];
    expect(outgrown([...fair, result('RANDOMKEY', false, [1, 20]), result('MSET', true, [1, 400])])).toEqual([
      'Redis, RANDOMKEY on IronKV costs 20 times as much with 20 times the keys, although its input is the same.',
      'Redis, MSET on IronKV costs 400 times as much with 20 times the keys.',
    ]);
  });

  it('has a column for each store', () => {
    const results = [result('GET', false, [0.123, 2]), result('GET', false, [3, 4567], 'Group')];
    expect(costTable(results).split('\n').at(-1)).toBe('| Redis, GET | 100 / 2,000 keys | 0.12 / 2 | 3 / 4,600 |');
  });
});

describe.runIf(process.platform === 'linux' && isInstalled('redis-cli'))('a small run', () => {
  const further = campaignOnly(['group', '', 12], ['etcd', '', 9], ['http', '', 11], ['lifecycle', '', 6]);
  it.for([['service', '', 11], ['commands', 'queue', 1], ...further] as const)(
    'measures the features of %s',
    async ([name, features, count]) => {
      const costs = await suites[name].measure({ scale: 0.01, features: new RegExp(features), nodes: {} });
      expect(costs).toHaveLength(count);
      for (const { cpuMs } of costs) expect(cpuMs.every(Number.isFinite)).toBe(true);
    },
  );
});

describe('a node that V8 recompiles', () => {
  const nodeRunning = (program: string) => {
    const options = [...tracing.execArgv, '--allow-natives-syntax', '-e', program];
    const output = execFileSync(process.execPath, options, { encoding: 'utf8' });
    return { id: 'r1', logTail: () => output };
  };

  const nodeWith = (times: number) =>
    nodeRunning(`function unstable(x) { return x + 1; }
      for (let i = 0; i < ${times}; i++) {
        %ClearFunctionFeedback(unstable); %PrepareFunctionForOptimization(unstable);
        unstable(1); %OptimizeFunctionOnNextCall(unstable); unstable(1); unstable('text');
      }`);

  it('passes if all its deoptimizations leave one compilation', () => {
    const node = nodeRunning(`function leave() { %DeoptimizeFunction(deep); }
      function deep(n) { if (n > 0) deep(n - 1); else leave(); return n; }
      %NeverOptimizeFunction(leave); %PrepareFunctionForOptimization(deep); deep(2);
      %OptimizeFunctionOnNextCall(deep); deep(300);`);
    expect(node.logTail().match(/\[bailout/g)?.length).toBeGreaterThan(100);
    expect(() => assertNoRecompilationLoop([node])).not.toThrow();
  });

  it('fails a benchmark only after 100 times', () => {
    expect(() => assertNoRecompilationLoop([nodeWith(100)])).not.toThrow();
    expect(() => assertNoRecompilationLoop([nodeWith(101)])).toThrow('unstable was compiled 101 times on r1');
  });
});
