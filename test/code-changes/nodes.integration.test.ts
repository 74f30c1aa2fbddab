/** Edits of a service on real nodes. A campaign runs every edit in every form. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import {
  type Edit,
  edits,
  type Form,
  forms,
  handWrittenUpgrade,
  Project,
  rareEdit,
  refactoring,
  secondVersion,
} from './bank.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The forms without stored builds. */
const sampledOr = (inCi: Form): readonly Form[] => sized<readonly Form[]>([inCi], ['raft(api)', 'handlers']);
const editOf = (name: string): Edit => edits[name]?.[0] as Edit;

const running = async (
  form: Form,
  ids: string,
  flags: readonly string[] = [],
  program?: string,
): Promise<[Project, string]> => {
  const project = new Project(bench, form, await bench.ports(ids.length));
  const config = project.deploy();
  await project.start(ids, config, flags, program);
  await project.write(config);
  return [project, config];
};

const filesOf = (id: string): readonly unknown[] =>
  readdirSync(join(bench.folder, id))
    .filter((name) => /^(state|code)\.|\.journal$/.test(name))
    .map((name) => [name, readFileSync(join(bench.folder, id, name), 'base64')]);

it.each(sampledOr('raft(api)'))('%s refuses undeclared edits in a rolling restart and in a join', async (form) => {
  const [project, config] = await running(form, 'abc');
  for (const signal of sized<readonly NodeJS.Signals[]>(['SIGTERM'], ['SIGKILL', 'SIGTERM'])) {
    await project.stop('a', signal);
    const files = filesOf('a');
    for (const [name, [edit, cause]] of Object.entries(edits).slice(0, sized(1, Infinity)))
      expect(await project.refusal('a', project.deploy(edit)), `${name} after ${signal}`).toMatch(cause);
    expect(filesOf('a')).toEqual(files);
    await project.start('a', project.deploy(refactoring));
    expect(await project.ask(config, 'balance Ann')).toBe('445');
  }
  if (form === 'handlers') return;
  await project.stop('c', 'SIGKILL');
  rmSync(join(bench.folder, 'c'), { recursive: true });
  expect(await project.refusal('c', project.deploy(editOf('fee')), ['--join'])).toMatch(
    /node [ab] runs.*"deposit".*code-changes/,
  );
  await project.start('c', config, ['--join']);
});

it.runIf(isCampaign).each(sampledOr('handlers'))(
  'a lone node of %s takes an edit only after a clean stop',
  async (form) => {
    const [project, first] = await running(form, 'a');
    await project.stop('a', 'SIGKILL');
    rmSync(dirname(first), { recursive: true });
    expect(await project.refusal('a', project.deploy(rareEdit))).toMatch(/another state.*"deposit"/);
    await project.start('a', project.deploy());
    await project.stop('a');
    const [swapped, withFee] = [project.deploy(editOf('swapped arguments')), project.deploy(editOf('fee'))];
    expect(await project.refusal('a', swapped)).toContain('"payer" of "pay" would be read as "payee"');
    await project.start('a', withFee);
    await project.node('a').printed('"event":"codeChanged"');
    expect(await project.ask(swapped, 'pay Ann bob 5')).toContain('the cluster declares pay differently');
    expect(await project.ask(swapped, 'deposit Ann 11')).toBe('ok');
    expect(await project.ask(withFee, 'balance Ann')).toBe('455');
  },
);

it.runIf(isCampaign).each(['raft(api)'] as const)(
  '%s checks its WAL with --check off, unless overridden',
  async (form) => {
    const [project, config] = await running(form, 'a', ['--check', 'off']);
    await project.stop('a', 'SIGKILL');
    expect(await project.refusal('a', project.deploy(rareEdit))).toContain('"deposit"');
    await project.start('a', project.deploy(rareEdit), ['--accept-changed-code']);
    await project.node('a').printed('Acknowledged data may have changed');
    expect(await project.ask(config, 'balance cy')).toBe('1');
  },
);

it.runIf(isCampaign).each(forms)('%s takes the repair of a request that reads the clock', async (form) => {
  const project = new Project(bench, form, await bench.ports(1));
  const config = project.deploy([['/* more */', 'ticket: { returns: S.nat, apply: (s) => [s, Date.now()] },']]);
  await project.start('a', config);
  await project.write(config);
  const client = bench.start('client', '--config', config, '--timeout', '60000', 'ticket');
  if (form === 'handlers') expect((await project.node('a').ended).stderr).toContain('Date.now()');
  else {
    expect(await client.ended).toSatisfy(({ stdout, stderr }) => `${stdout}${stderr}`.includes('is not deterministic'));
    await project.stop('a', 'SIGTERM');
  }
  const repaired = 'ticket: { returns: S.nat, apply: (s) => [{ ...s, next: (s.next ?? 0) + 1 }, s.next ?? 0] },';
  // With stored builds, a new field in `init` needs a version.
  const field: Edit = form === 'ironrsm' || form === 'raft' ? [] : [['reserve: 7', 'reserve: 7, next: 0']];
  await project.start('a', project.deploy([['/* more */', repaired], ...field]));
  expect(await project.ask(config, 'balance Ann')).toBe('445');
});

it.runIf(isCampaign).each(sampledOr('handlers'))('%s takes a hand-written upgrade, and its rollback', async (form) => {
  const [project, config] = await running(form, 'abc');
  const next = project.deploy(handWrittenUpgrade);
  for (const [id, release] of [
    ['c', next],
    ['c', config],
    ['c', next],
    ['b', next],
    ['a', next],
  ] as const) {
    await project.stop(id, 'SIGKILL');
    await project.start(id, release);
  }
  expect([await project.ask(next, 'upgrade'), await project.ask(config, 'deposit Ann 11')]).toEqual(['ok', 'ok']);
  expect(await project.ask(config, 'balance Ann')).toBe('455');
});

it.runIf(isCampaign).each(['raft(api)'] as const)('%s stops a replica whose edit no sample reaches', async (form) => {
  const [project, config] = await running(form, 'abc');
  await project.stop('c');
  await project.start('c', project.deploy(rareEdit));
  let total = 0;
  for (; project.node('c').child.exitCode === null; total += 77777)
    expect(await project.ask(config, 'deposit di 77777')).toBe('ok');
  expect((await project.node('c').ended).stderr).toContain('STATE_DIFFERS');
  expect(await project.ask(config, 'balance di')).toBe(String(total));
});

const withOldRelease = it.runIf(isCampaign && whyNoBuild(releases['0.3.0']) === undefined);

const earlierForms = (['0.3.0', '0.4.0'] as const).flatMap((release) => forms.map((form) => [form, release] as const));

withOldRelease.each(earlierForms)(
  '%s of %s is upgraded after a crash, and answers clients of both releases',
  async (form, release) => {
    const { bin } = earlierBuild(releases[release]);
    const [project, first] = await running(form, 'abc', [], bin);
    const moved = project.deploy();
    await project.stop('abc', 'SIGKILL');
    if (form === 'raft' || form === 'ironrsm')
      expect(await project.refusal('a', project.deploy(editOf('fee')))).toContain('"deposit"');
    await project.start('abc', moved);
    for (const program of [bin, undefined]) expect(await project.ask(first, 'pay Ann bob 1', program)).toBe('ok');
    expect(await project.ask(first, 'balance Ann', bin)).toBe('443');
    for (const { child, stderr } of project.nodes.values())
      expect([child.exitCode, stderr]).toEqual([null, expect.not.stringMatching(/"event":"(violation|codeChanged)"/)]);
  },
);

withOldRelease('calls keep their meaning across a switch, and across an edit of the new version', async () => {
  const { bin } = earlierBuild(releases['0.3.0']);
  const [project, first] = await running('ironrsm', 'a', [], bin);
  const second = project.deploy(secondVersion(1));
  expect(await project.ask(second, 'deposit 5 Ann')).toBe('ok');
  expect(await project.ask(second, 'deposit 5 Ann 2')).toContain('needs version 2 of bank');
  await project.stop('a', 'SIGKILL');
  await project.start('a', second);
  await expect.poll(() => project.ask(second, 'deposit 5 Ann 2'), { timeout: 60_000 }).toBe('ok');
  expect(await project.ask(first, 'deposit Ann 11', bin)).toBe('ok');
  await project.stop('a', 'SIGKILL');
  await project.start('a', second);
  await project.stop('a');
  await project.start('a', project.deploy(secondVersion(2)));
  await project.node('a').printed('"event":"serviceVersion"');
  expect(await project.ask(first, 'deposit Ann 11', bin)).toBe('ok');
  expect(await project.ask(first, 'balance Ann')).toBe('478');
});
