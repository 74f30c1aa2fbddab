/** `ironkeel explore` on large models, and with every bug that can be planted in them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, lastJson } from './command-line.js';
import { expectSameOnTwoThreads, expectShortestTrace, explored } from './exploring.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe('ironkeel explore', () => {
  it.each([
    ['two-phase-commit', ['--size', '6']],
    ['lock', []],
    ['ironkv', []],
    ['ironrsm', ['--operations', '1']],
    ['birth', ['--bound', '1']],
  ])('counts the states of %s on two threads as on one', async (model, args) => {
    await expectSameOnTwoThreads(bench, model, ...args);
  });

  it('resumes from a large checkpoint on the requested number of threads, with the same result', async () => {
    const file = join(bench.folder, 'checkpoint');
    const size = ['two-phase-commit', '--size', '6'] as const;
    const first = await explored(bench, ...size, '--max-states', '20000', '--checkpoint', file);
    expect(first).toMatchObject({ code: 4, json: { ok: false, complete: false, stopped: 'states' } });
    for (const workers of ['1', '2']) {
      const { code, json } = await explored(bench, ...size, '--resume', file, '--workers', workers);
      expect(code).toBe(0);
      expect(json).toMatchObject({ distinct: 50_816, generated: 402_306, depth: 19, complete: true });
    }
  });

  it.each([
    ['R16', 'an executed operation was chosen, and is what was chosen', 4],
    ['R19', 'an acceptor that promised a ballot has reported its lower votes, and casts no more of them', 4],
    ['R20', 'a promise never goes back', 3],
    ['R21', 'a reported vote was cast, below the ballot of the promise', 4],
    ['R23', 'an executed operation was chosen, and is what was chosen', 6],
  ])('finds %s planted in the protocol of IronRSM with a shortest trace', async (plant, rule, states) => {
    await expectShortestTrace(bench, 'ironrsm', plant, rule, states);
  });

  it.each([
    ['K1', 'EachKeyClaimedInExactlyOnePlace', 8],
    ['K6', 'OnlyReceivedIsAcked', 4],
    ['K8', 'OnlyTheAllowedMove', 2],
    ['K9', 'MovesAreOwned', 2],
    ['K9b', 'MovesAreOwned', 2],
    ['K10', 'the cluster abstracts to the state that the service reached', 11],
    ['K12', 'every move eventually ends', 7],
    ['K14', 'every protocol step refines steps of the service', 9],
  ])('finds %s planted in the protocol of IronKV with a shortest trace', async (plant, rule, states) => {
    await expectShortestTrace(bench, 'ironkv', plant, rule, states);
  });

  it.each([
    ['B1', 'no node joins the same bootstrap twice', 9],
    ['B3', 'all participating nodes share one bootstrap', 12],
    ['B4', 'all participating nodes share one bootstrap', 15],
    ['B5', 'all participating nodes share one bootstrap', 11],
  ])('finds %s planted in the bootstrap protocol with a shortest trace', async (plant, rule, states) => {
    await expectShortestTrace(bench, 'birth', plant, rule, states);
  });

  it.each([
    ['B4', 'at most one remembered bootstrap has had a quorum'],
    ['B2', 'a waiting node eventually starts, or learns that it cannot'],
    ['B2', 'if no node loses its state, all nodes start'],
  ])('finds that the plant %s violates: %s', async (plant, property) => {
    const { code, json } = await explored(bench, 'birth', '--plant', plant, '--property', property);
    expect(code).toBe(1);
    expect(json.found).toMatchObject([{ rule: property }]);
  });

  it.each([
    ['C1', 12],
    ['C2', 7],
  ])('finds %s planted in reconfiguration with a shortest trace', async (plant, states) => {
    const { code, json } = await explored(bench, 'members', '--size', '1', '--plant', plant);
    expect(code).toBe(1);
    const [found] = json.found as readonly { readonly rule: string; readonly trace: readonly unknown[] }[];
    expect([found?.rule, found?.trace.length]).toEqual(['each log position has at most one effective value', states]);
  });

  it.each([
    ['K15', 'INVARIANT', 'SessionsAreAnnounced'],
    ['K19', 'INVARIANT', 'OrderIsKept'],
  ])('finds %s planted in the protocol of sessions of IronKV', async (plant, code, rule) => {
    const result = await explored(bench, 'ironkv-sessions', '--plant', plant);
    expect(result.code).toBe(1);
    expect(result.json.found).toMatchObject([{ code, rule }]);
  });

  it('explores host code of ironkv', async () => {
    const { code, json } = await explored(bench, 'ironkv', '--hosts');
    expect(code).toBe(0);
    expect(json).toMatchObject({ hosts: true, violations: 0, complete: true });
  });

  it('is incomplete if memory runs out', async () => {
    const env = { NODE_OPTIONS: '--max-old-space-size=150' };
    // The queue leaves a full heap, so the model itself must fill it.
    const path = join(bench.folder, 'hoard.mjs');
    writeFileSync(
      path,
      `const hoard = [];
const next = (n) => { hoard.push(Array.from({ length: 200 }, () => n)); return n + 1; };
export const model = { name: 'hoard', init: () => [0], actions: () => ['up'], next, properties: [] };`,
    );
    const args = ['explore', path, '--json'] as const;
    const { code, stdout } = await bench.startWith({ env }, args).ended;
    expect(code).toBe(4);
    expect(lastJson(stdout)).toMatchObject({ ok: false, complete: false, stopped: 'memory' });
  });
});
