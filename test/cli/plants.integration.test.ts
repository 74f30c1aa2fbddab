/** The verdicts of `ironkeel plants` for bugs, controls and check faults. */
import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { changedPackage } from './changed-package.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe('ironkeel plants', () => {
  it('shows a bug caught by the check named, before anything left the node', async () => {
    const { code, stdout } = await bench.run('plants', 'ironrsm', '--only', 'R16', '--json');
    expect(code).toBe(0);
    const json = lastJson(stdout);
    expect(json).toMatchObject({ ok: true, command: 'plants', planted: 1, caught: 1, controls: 0, falseAlarms: 0 });
    expect(json.rows).toMatchObject([{ id: 'R16', caughtBy: 'RC', asExpected: true, stoppedBeforeRelease: true }]);
  });

  it.runIf(isCampaign)('detects a main loop that sends the packets of a rejected step', async () => {
    const { code, stdout } = await bench.run('plants', 'lock', '--only', 'LD1', '--json');
    expect(code).toBe(0);
    const json = lastJson(stdout);
    expect(json.rows).toMatchObject([{ id: 'LD1', caughtBy: 'RC', asExpected: true, stoppedBeforeRelease: false }]);
  });

  it.runIf(isCampaign)('shows a control that stays green', async () => {
    const shortControl = (): string => {
      cpSync(join(packageRoot, 'templates/project'), bench.folder, { recursive: true });
      const patches = [{ file: 'host.ts', find: 'this.highest++', replace: 'this.highest += 1' }];
      const control = { id: 'LC3', title: 'an equivalent increment', seenIn: '', planted: 'host', checks: [], patches };
      const plants = [{ ...control, hunt: { runs: 2, steps: 100 } }];
      bench.file('plants.ts', `export const plants = ${JSON.stringify(plants)};`);
      return join(bench.folder, 'system.ts');
    };
    const { code, stdout } = await bench.run('plants', isCampaign ? 'lock' : shortControl(), '--only', 'LC3', '--json');
    expect(code).toBe(0);
    expect(lastJson(stdout)).toMatchObject({ ok: true, planted: 0, controls: 1, falseAlarms: 0 });
  });

  it('lists plants without running them', async () => {
    const { code, stdout } = await bench.run('plants', 'lock', '--list', '--only', 'LD1,LC3,L1');
    expect(code).toBe(0);
    expect(stdout).toMatch(/^lock\/L1 \(bug, caught by invariant\).*LC3 \(control\).*LD1 \(check fault, hides /s);
    expect(stdout).toContain('1 bug, 1 control, 1 check fault');
    const filtered = await bench.run('plants', '--list', '--everywhere', '--only', 'L1,K4', '--json');
    expect(lastJson(filtered.stdout).plants).toMatchObject([{ system: 'ironkv', id: 'K4', kind: 'bug' }]);
    expect(await bench.run('plants', '--list', '--record')).toMatchObject({ code: 2 });
  });

  it('counts a plant whose patch does not apply as FAILED, and exits with 1', async () => {
    const bin = changedPackage(bench.folder, 'systems/ironrsm/host/learner.js', (source) =>
      source.replace('insertAscending(slot.senders, sender)', 'insertAscending(slot.senders, sender, undefined)'),
    );
    const command = [bin, 'plants', 'ironrsm', '--only', 'R16', '--json'];
    const { status, stdout } = spawnSync(process.execPath, command, { encoding: 'utf8' });
    expect(status).toBe(1);
    const json = lastJson(stdout);
    expect(json).toMatchObject({ ok: false, planted: 1, caught: 0 });
    expect(json.rows).toMatchObject([{ id: 'R16', asExpected: false }]);
    expect(stdout).toMatch(/FAILED: .*occurs 0 times in systems\/ironrsm\/host\/learner\.js/);
  });

  it('refuses systems and plants that it does not know', async () => {
    expect((await bench.run('plants', 'ironkeel')).code).toBe(2);
    const { code, stderr } = await bench.run('plants', '--only', 'R999');
    expect(code).toBe(2);
    expect(stderr).toContain('There is no plant (injected bug) "R999"');
  });
});
