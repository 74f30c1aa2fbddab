/** The journals of a whole demo, and the histories of its clients. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { sized } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const auditJson = async (...args: readonly string[]) => {
  const { code, stdout } = await bench.run('audit', ...args, '--json');
  return { code, result: lastJson(stdout) };
};

describe('the journals of a demo with a killed leader', () => {
  it("pass with the clients' real history and fail with a false one, as do IronKV's during a shard move", async () => {
    const folder = join(bench.folder, 'journals');
    const demo = await bench.start('demo', '--seconds', '4', '--journal', folder, '--json').ended;
    expect({ code: demo.code, stderr: demo.stderr }).toMatchObject({ code: 0 });
    const table = await auditJson(join(folder, 'ironkv'), '--every', sized('30', '10'));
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
    const read = lines.findIndex((line) => line.includes('"client":"reader') && line.includes('count-'));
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
