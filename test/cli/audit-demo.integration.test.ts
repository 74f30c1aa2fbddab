/** One whole run of the demo: what it reports, its journals, and the histories of its clients. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { sized } from '../campaign-size.js';
import { Bench, type Ended, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const auditJson = async (...args: readonly string[]) => {
  const { code, stdout } = await bench.run('audit', ...args, '--json');
  return { code, result: lastJson(stdout) };
};

/** The demo kills the leader and moves a shard under load. */
const expectNothingLost = ({ code, stdout, stderr }: Ended): void => {
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const result = lastJson(stdout);
  expect(result).toMatchObject({ ok: true, command: 'demo', violations: 0, lost: 0, contradictions: 0, nodes: 3 });
  expect(Number(result.requestsAnswered)).toBeGreaterThan(100);
  expect(result.stepsChecked).toBe(result.steps);
  expect(result.bug).toMatchObject({ understudies: 3 });
  expect(stderr).toContain('the node goes on without its host code');
  expect(stderr).toContain('Killing the leader');
  expect(stderr).toMatch(/cannot take part in cluster "demo"[^\n]* has forgotten what that one promised/);
  expect(stderr).toMatch(/it is back after \d+ ms/);
  expect(result.shard).toMatchObject({ lost: 0, contradictions: 0, violations: 0, failed: 0 });
  expect((result.shard as { keysMoved: number }).keysMoved).toBeGreaterThan(0);
};

describe('the journals of a demo with a killed leader', () => {
  it('pass together with what its clients saw, and not with what they did not see; so do those of IronKV while a shard moves', async () => {
    const folder = join(bench.folder, 'journals');
    const demo = await bench.start('demo', '--seconds', '4', '--journal', folder, '--json').ended;
    expectNothingLost(demo);
    const table = await auditJson(join(folder, 'ironkv'), '--every', sized('100', '10'));
    expect(table).toMatchObject({
      code: 0,
      result: { ok: true, history: 'linearizable', violations: 0, notKnown: [], notes: [] },
    });
    expect(table.result.stepsChecked).toBe(table.result.steps);
    expect(Number(table.result.fullChecks)).toBeGreaterThan(1);
    expect(Number(table.result.requests)).toBeGreaterThan(100);
    expect(Number(table.result.historyOperations)).toBeGreaterThanOrEqual(Number(table.result.requests));
    for (const { events } of table.result.rows as { events: number }[]) expect(events).toBeGreaterThan(0);

    const whole = await auditJson(folder, '--every', '500');
    expect(whole).toMatchObject({
      code: 0,
      result: { ok: true, history: 'linearizable', violations: 0, notKnown: [] },
    });
    const { steps, stepsChecked, requests, historyOperations, rows } = whole.result;
    expect(stepsChecked).toBe(steps);
    expect(Number(requests)).toBeGreaterThan(100);
    expect(Number(historyOperations)).toBeGreaterThanOrEqual(Number(requests));
    expect((rows as { end: string }[]).filter(({ end }) => end === 'open')).toHaveLength(1);

    const history = readFileSync(join(folder, 'clients.history.json'), 'utf8');
    const lines = history.split('\n');
    const read = lines.findIndex((line) => line.includes('"client":"reader"') && line.includes('count-'));
    const stale = lines.with(read, (lines[read] as string).replace(/"result":"\d+"/, '"result":"1"'));
    const wrong = bench.file('stale.json', stale.join('\n'));
    const seen = await auditJson(folder, '--history', wrong);
    expect(seen).toMatchObject({ code: 1, result: { history: 'not', found: [{ code: 'NOT_LINEARIZABLE' }] } });
    const told = readFileSync(join(folder, 'ironkv', 'clients.history.json'), 'utf8');
    for (const op of [
      'set',
      'setIfAbsent',
      'setIfPresent',
      'compareAndSet',
      'append',
      'increment',
      'delete',
      'length',
      'get',
    ])
      expect(told).toContain(`"op":"${op}"`);
    const lost = told.replace(/("op":"get","key":"key-[^\n]*"result":)"(\d+)"/, '$1"1000$2"');
    const seenTable = await auditJson(join(folder, 'ironkv'), '--history', bench.file('lost.json', lost));
    expect(seenTable).toMatchObject({ code: 1, result: { history: 'not', found: [{ code: 'NOT_LINEARIZABLE' }] } });

    // Without the requests of some clients, the same history shows nothing.
    const part = bench.file('part.json', stale.filter((line) => !/"client":"client [0-3]"/.test(line)).join('\n'));
    const partial = await auditJson(folder, '--history', part);
    expect(partial).toMatchObject({ code: 4, result: { history: 'unknown', violations: 0 } });
  });
});
