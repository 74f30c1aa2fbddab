/** A log that is written as a sequence is proved, and monitored through its link, checkpoints and restarts. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import { addedCoverage, monitorWarnings } from '../../../src/checks/simulator/checkers/monitor-coverage.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { Monitor } from '../../../src/refinement/monitor/monitor.js';
import { Sequence } from '../../../src/refinement/monitor/sequence.js';
import { E } from '../../../src/spec/prelude.js';
import { proveTla } from '../../../src/tla/index.js';
import { compileMonitor } from '../../../src/tla/monitor/compile.js';
import { Source } from '../../../src/tla/syntax/source.js';
import { logSystem } from './log-system.js';

const path = fileURLToPath(new URL('Log.tla', import.meta.url));

const compiledWith = (edit = (text: string): string => text) => {
  const { code } = compileMonitor(new Source(path, edit(readFileSync(path, 'utf8'))));
  return new Function(code.replace('export const compiled =', 'return'))();
};

it('the module is proved', async () => {
  expect(await proveTla(path, { invariant: 'Inv', safety: 'Safety' })).toMatchObject({
    result: 'proved',
    warnings: [],
  });
});

const outcomeOf = async (system: ReturnType<typeof logSystem>) => {
  const simulated = await system.simulated();
  const run = { steps: 600, faults: ['loss', 'duplicate', 'restart', 'power'], nodes: 3 } as const;
  const results = [];
  for (const seed of [1, 2, 3]) results.push(await simulate(simulated, { ...run, seed }));
  const warnings = monitorWarnings(results.map((result) => result.monitor).reduce(addedCoverage));
  return { found: results.find(({ found }) => found !== undefined)?.found, warnings };
};

it('monitors accept correct nodes that restart from their checkpoints', async () => {
  const stored = vi.spyOn(Sequence.prototype, 'toJSON');
  onTestFinished(() => stored.mockRestore());
  expect(await outcomeOf(logSystem(compiledWith()))).toEqual({ found: undefined, warnings: [] });
  expect(stored.mock.contexts.some(({ length }) => length > 1)).toBe(true);
});

it('a monitor refuses a node that offers its log in another order', async () => {
  const { found } = await outcomeOf(logSystem(compiledWith(), (log) => log.toReversed()));
  expect(JSON.stringify(found)).toMatch(/MONITOR_REFUSED.*m\.log = log\[n\]/);
});

const monitorOf = (module: object, from: object | string | undefined, link: object = {}) => {
  const own = { ...logSystem(module).parts.monitor, ...link };
  return new Monitor(own, { nodes: ['a', 'b'] }, 'a', { log: ['x', 'x'] }, from);
};

const refusalOf = (monitor: ReturnType<typeof monitorOf>): string | undefined => {
  const verdict = monitor.follow([], () => undefined);
  return E.isLeft(verdict) ? JSON.stringify(verdict.left.evidence) : undefined;
};

it('a saved log is not changed by later appends, and an append reads no entry', () => {
  const module = compiledWith();
  const monitor = monitorOf(module, undefined);
  const saved = monitor.save();
  const read = vi.spyOn(Sequence.prototype, 'get');
  onTestFinished(() => read.mockRestore());
  for (let op = 3; op <= 2000; op++) monitor.carry('entries', { op, value: 'y' });
  expect([refusalOf(monitor), monitor.variables.log.length, read.mock.calls.length]).toEqual([undefined, 2000, 0]);
  const restarted = monitorOf(module, JSON.parse(JSON.stringify(saved)));
  restarted.carry('entries', { op: 3, value: 'z' });
  restarted.carry('copies', { log: restarted.sequence(['x', 'x', 'z']) });
  expect(refusalOf(restarted)).toBeUndefined();
  restarted.carry('entries', { op: 3, value: 'y' });
  expect(refusalOf(restarted)).toContain('m.op = Len(log[n]) + 1');
});

it('a constant sequence keeps the order and the repetitions of its array', () => {
  const module = compiledWith((text) =>
    text.replace('Primary', 'Primary, Turns').replace('n = Primary', 'n = Turns[m.op] /\\ m.op <= Len(Turns)'),
  );
  const monitor = monitorOf(module, 'initial', { constants: () => ({ Values: () => true, Turns: ['a', 'a', 'b'] }) });
  for (const op of [1, 2]) monitor.carry('entries', { op, value: 'x' });
  expect(refusalOf(monitor)).toBeUndefined();
  monitor.carry('entries', { op: 3, value: 'x' });
  expect(refusalOf(monitor)).toContain('n = Turns[m.op]');
});

it('a link that confuses sequences and sets is told so', () => {
  const monitor = monitorOf(compiledWith(), undefined, { adopt: () => ({ log: ['x'] }) });
  monitor.carry('entries', { op: 2, value: 'y' });
  expect(refusalOf(monitor)).toContain('which a link makes with linked.sequence');
  const { sequences: _, ...withoutSequences } = compiledWith();
  expect(() => monitorOf(withoutSequences, undefined)).toThrow('the link makes a sequence, but Log uses none');
});
