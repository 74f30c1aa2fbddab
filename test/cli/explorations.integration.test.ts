/** `ironkeel explore` as a command; on large models, and with more bugs, in explore.campaign.test.ts. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Patch } from '../../src/checks/plants/plant.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';
import { expectSameOnTwoThreads, expectShortestTrace, explored } from './exploring.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** Runs `explore ... --json` in a build that `patch` changed. */
const exploredWith = async (patch: Patch, ...args: readonly string[]) => {
  const hooks = new URL('../../dist/src/tools/campaign/plants/plant-hooks.js', import.meta.url).href;
  const loader = `import { registerPatches } from '${hooks}'; registerPatches(${JSON.stringify([patch])});`;
  const execArgv = ['--import', `data:text/javascript,${encodeURIComponent(loader)}`];
  const { code, stdout } = await bench.startWith({ execArgv }, ['explore', ...args, '--json']).ended;
  return { code, stdout, json: lastJson(stdout) };
};

describe('ironkeel explore', () => {
  it('explores two-phase commit and says what it counted', async () => {
    const { code, json } = await explored(bench, 'two-phase-commit');
    expect(code).toBe(0);
    expect(json).toMatchObject({
      ok: true,
      command: 'explore',
      generated: 1_146,
      distinct: 288,
      depth: 10,
      complete: true,
    });
    expect(json).toMatchObject({ violations: 0, found: [], workers: 1, symmetry: false, size: 3 });
    expect(json.seconds).toBeTypeOf('number');
  });

  it('writes a trace to each goal, and runs random walks on a model that is too large', async () => {
    const traces = join(bench.folder, 'traces');
    const { stdout } = await explored(bench, 'paxos', '--traces', traces);
    expect(stdout).toContain('reached: a value is chosen: in 2432 states, first after 6 steps');
    expect(JSON.parse(readFileSync(join(traces, 'reached-1.itf.json'), 'utf8'))).toMatchObject({
      vars: ['mbt::actionTaken', 'mbt::nondetPicks', 'state'],
    });
    const random = await explored(bench, 'paxos', '--bound', '5', '--random', '20', '--seed', '4');
    expect(random).toMatchObject({ code: 0, json: { random: true, seed: 4, walks: 20, violations: 0 } });
  });

  it('counts the states of a model on two threads as on one', async () => {
    await expectSameOnTwoThreads(bench, 'paxos');
  });

  it('resumes from a checkpoint with the same result', async () => {
    const file = join(bench.folder, 'checkpoint');
    const first = await explored(bench, 'paxos', '--max-states', '1000', '--checkpoint', file, '--workers', '2');
    expect(first).toMatchObject({ code: 4, json: { ok: false, complete: false, stopped: 'states' } });
    const { json } = await explored(bench, 'paxos', '--resume', file, '--workers', '2');
    expect(json).toMatchObject({ distinct: 3_921, generated: 23_563, depth: 16, complete: true });
  });

  it.runIf(isCampaign).each([...campaignOnly('1'), '2'])(
    "checks an earlier build's states against the current properties, on %s threads",
    async (workers) => {
      const file = join(bench.folder, 'checkpoint');
      await explored(bench, 'two-phase-commit', '--size', '5', '--max-states', '5000', '--checkpoint', file);
      const stricter: Patch = {
        file: 'src/checks/explorer/models/two-phase-commit.js',
        find: "always('no resource manager commits while another aborts', isConsistent)",
        // State 2: the transaction manager has aborted.
        replace: "always('no resource manager commits while another aborts', (state) => state !== 2)",
      };
      const args = ['two-phase-commit', '--size', '5', '--resume', file, '--workers', workers];
      const { code, json } = await exploredWith(stricter, ...args);
      expect(code).toBe(1);
      const [found] = json.found as { rule: string; trace: unknown[] }[];
      expect(found?.rule).toBe('no resource manager commits while another aborts');
      expect(found?.trace).toHaveLength(2);
    },
  );

  it('exits with 4 if the bounds leave a property undecided, and names it', async () => {
    // The only step that fairness asks for after the first grant is to take it.
    const narrow: Patch = {
      file: 'systems/lock/exploration.js',
      find: 'within: ({ history }) => history.holders.length <= epochsMax',
      replace: 'within: ({ hosts }) => [...hosts.values()].every(({ epoch }) => epoch < 2)',
    };
    const { code, stdout, json } = await exploredWith(narrow, 'lock', '--bound', '2', '--property', 'leads to');
    expect(code).toBe(4);
    const rule = 'a grant of epoch 2 leads to a holder in that epoch';
    expect(json).toMatchObject({ ok: false, complete: false, violations: 0, open: [{ rule }] });
    expect(stdout).toContain(`INCONCLUSIVE: "${rule}"`);
    expect(stdout).toContain('0 violations; properties undecided within these bounds: 1');
  });

  it("checks the lock's inductive invariant", async () => {
    const { code, json } = await explored(bench, 'lock', '--inductive', '--size', '2', '--bound', '3');
    expect(code).toBe(0);
    expect(json).toMatchObject({ inductive: true, violations: 0, complete: true });
  });

  it('reports invariants that are not inductive without their lemmas', async () => {
    const patch = {
      file: 'systems/lock/system.js',
      find: 'lockInduction(model, bound)',
      replace: 'lockInduction(model, bound, false)',
    };
    const { code, json } = await exploredWith(patch, 'lock', '--inductive', '--size', '2', '--bound', '2');
    expect(code).toBe(1);
    expect(json).toMatchObject({ found: [{ code: 'NOT_INDUCTIVE' }] });
  });

  it('finds a bug planted in a protocol with a shortest trace', async () => {
    await expectShortestTrace(bench, 'ironkv', 'K7', 'OnlySentIsReceived', 2);
  });

  it.runIf(isCampaign).each([
    ['B2', 'only a node that lost its state is refused', 6],
    ['B6', 'no node joins the same bootstrap twice', 9],
    ['B7', 'no node starts before a quorum has joined the bootstrap', 5],
  ])('finds %s planted in the bootstrap protocol with a shortest trace', async (plant, rule, states) => {
    await expectShortestTrace(bench, 'birth', plant, rule, states);
  });

  it.runIf(isCampaign)('finds a session bound that never reaches the other host', async () => {
    const { code, json } = await explored(bench, 'ironkv-sessions', '--plant', 'K18');
    expect(code).toBe(1);
    expect(json.found).toMatchObject([
      { code: 'LEADS_TO', rule: 'a raised session bound eventually reaches the other host' },
    ]);
  });

  it.runIf(isCampaign).each(['KA1', 'KA2', 'KA3'])(
    'finds %s, a bug in how IronKV limits the age of requests',
    async (plant) => {
      const { code, json } = await explored(bench, 'ironkv-age', '--plant', plant);
      expect(code).toBe(1);
      const rule = 'an abandoned request never takes effect after a later request';
      expect(json.found).toMatchObject([{ code: 'INVARIANT', rule }]);
    },
  );

  it.each([['lock-crashes', '2', 1271], ...campaignOnly<[string, string, number]>(['acceptor-crashes', '1', 9331])])(
    'finds no violation in %s, whose nodes send only after their state is durable',
    async (model, bound, distinct) => {
      const { code, json } = await explored(bench, model, '--bound', bound);
      expect({ code, ...json }).toMatchObject({ code: 0, complete: true, violations: 0, distinct });
    },
  );

  it.runIf(isCampaign).each([
    ['lock-crashes', 'U1', ['--bound', '2'], 'at most one node holds the lock'],
    ['lock-crashes', 'U2', ['--bound', '2'], 'at most one node holds the lock'],
    // It lies so deep that a search by breadth takes minutes.
    ['acceptor-crashes', 'U1', ['--bound', '1', '--random', '100'], 'at most one value is chosen'],
  ])('finds in %s %s, which sends a packet before its state is durable', async (model, plant, flags, rule) => {
    const { code, json } = await explored(bench, model, '--plant', plant, ...flags);
    expect(code).toBe(1);
    expect(json.found).toMatchObject([{ code: 'INVARIANT', rule }]);
  });

  it.runIf(isCampaign)('checks only the requested property', async () => {
    const { code, json } = await explored(bench, 'ironrsm', '--plant', 'R19', '--property', 'at most one batch');
    expect(code).toBe(1);
    expect(json.found).toMatchObject([{ rule: 'at most one batch is chosen for an operation' }]);
  });

  it('explores host code of the lock', async () => {
    const { code, json } = await explored(bench, 'lock', '--hosts');
    expect(code).toBe(0);
    expect(json).toMatchObject({ hosts: true, violations: 0, complete: true });
  });

  it.each<[readonly string[], RegExp]>([
    [
      ['nothing'],
      /There is no model "nothing" to explore: choose from ironrsm, age, .*, lock, .*, two-phase-commit, paxos, or name a module/,
    ],
    [
      ['two-phase-commit', '--size', '13'],
      /For two-phase-commit, --size is the number of resource managers\. It must be from 1 to 12/,
    ],
    [['two-phase-commit', '--bound', '2'], /--bound does not apply to the model two-phase-commit/],
    [['lock', '--symmetry'], /declares no symmetry/],
    [['paxos', '--inductive'], /declares no inductive invariants/],
    [['paxos', '--workers', '0'], /--workers takes a whole number from 1 to 64/],
    [['paxos', '--resume', '/no/such/file'], /\/no\/such\/file cannot be read/],
    [['two-phase-commit', '--size', '8', '--max-states', '9', '--checkpoint', '/no/such/file'], /cannot be written/],
  ])('refuses %j in one sentence', async (args, sentence) => {
    const { code, stderr } = await bench.run('explore', ...args);
    expect(stderr).toMatch(/^ironkeel: [^\n]*\n$/);
    expect(stderr).toMatch(sentence);
    expect(code).toBe(2);
  });

  it('exits with 130 when it is interrupted', async () => {
    const running = bench.startWith({ env: { IRONKEEL_PROGRESS: '0.01' } }, [
      'explore',
      'two-phase-commit',
      '--size',
      '11',
    ]);
    await running.printed('depth');
    running.child.kill('SIGINT');
    const { code, stdout } = await running.ended;
    expect(code).toBe(130);
    expect(stdout).toContain('incomplete: interrupted');
  });
});
