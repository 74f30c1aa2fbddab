/** All bugs of host code, each in every node of a cluster; and clusters that do not survive theirs. */
import { spawnSync } from 'node:child_process';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { EverywhereRow } from '../../src/cli/plants/everywhere/everywhere.js';
import { changedPackage } from './changed-package.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** Those that need no more than requests. What others need may take minutes: the command alone waits for all. */
const soon = ['KF1', 'KF3', 'KF4'];

it('neither stops an IronKV cluster nor causes a wrong reply, whatever the bug', async () => {
  const flags = ['--everywhere', '--seconds', '3', '--patience', '0', '--json'];
  const { stdout } = await bench.run('plants', 'ironkv', ...flags);
  const { broken, rows } = lastJson(stdout) as { broken: number; rows: EverywhereRow[] };
  const suspects = rows.filter(({ history, lost }) => history !== 'linearizable' || lost > 0);
  expect(broken, JSON.stringify([rows.flatMap(({ stopped }) => stopped ?? []), suspects])).toBe(0);
  const shown = rows.filter(({ understudies }) => understudies > 0).map(({ id }) => id);
  expect(shown).toEqual(expect.arrayContaining(soon));
});

const run = (bin: string, id: string) => {
  const command = [bin, 'plants', '--everywhere', '--only', id, '--seconds', '2', '--patience', '0', '--json'];
  const { status, stdout } = spawnSync(process.execPath, command, { encoding: 'utf8' });
  return { status, json: lastJson(stdout) };
};

it('reports the nodes that exited if there is no understudy', () => {
  const bin = changedPackage(bench.folder, 'src/tools/processes/node-process.js', (source) =>
    source.replace("['--in-memory']", "['--in-memory', '--on-violation', 'stop']"),
  );
  const { status, json } = run(bin, 'R47');
  expect(status).toBe(1);
  expect(json).toMatchObject({ ok: false, broken: 1 });
  expect(json.rows).toMatchObject([{ stopped: expect.stringContaining('REDUCTION_OBLIGATION') }]);
});

it('reports that a bug was not triggered', () => {
  // The network is good.
  const bin = changedPackage(bench.folder, 'src/cli/plants/everywhere/everywhere.js', (source) =>
    source.replace("execArgv: ['--import', badNetwork],", ''),
  );
  const { status, json } = run(bin, 'K7');
  expect(status).toBe(4);
  expect(json).toMatchObject({ planted: 1, shown: 0, broken: 0 });
});

it('reports wrong replies if no judge stops the host', () => {
  const bin = changedPackage(bench.folder, 'src/cli/plants/everywhere/everywhere.js', (source) =>
    source.replace("check: 'inline'", "check: 'off'"),
  );
  const { status, json } = run(bin, 'KF3');
  expect(status).toBe(1);
  expect(json).toMatchObject({ ok: false, broken: 1 });
  expect(json.rows).toMatchObject([{ understudies: 0, history: 'not' }]);
});

it('reports a log whose appends return wrong positions', () => {
  const bin = changedPackage(bench.folder, 'systems/wormlog/client.js', (source) =>
    source.replace('=> ({ position, index })', '=> ({ position: 0, index })'),
  );
  const { status, json } = run(bin, 'WL3');
  expect(status).toBe(1);
  expect(json.rows).toMatchObject([{ history: 'not' }]);
  expect(json.rows[0].lost).toBeGreaterThan(0);
});
