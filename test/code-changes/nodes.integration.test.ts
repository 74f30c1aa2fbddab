/** Edits of a service on real nodes. A campaign runs every edit in every form. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { clusterOf } from '../service/forms.js';
import { edits, type Form, handWrittenUpgrade, Project, rareEdit } from './bank.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The forms in which every replica runs the code. */
const replicatedOr = (inCi: Form): readonly Form[] => sized<readonly Form[]>([inCi], ['raft(api)', 'handlers']);

const running = async (form: Form, ids: string, flags: readonly string[] = []): Promise<[Project, string]> => {
  const project = new Project(bench, form, await bench.ports(ids.length));
  const config = project.deploy();
  await project.start(ids, config, flags);
  await project.write(config);
  return [project, config];
};

const filesOf = (id: string): readonly unknown[] =>
  readdirSync(join(bench.folder, id))
    .filter((name) => /^(state|code)\.|\.journal$/.test(name))
    .map((name) => [name, readFileSync(join(bench.folder, id, name), 'base64')]);

it('raft(api) refuses any edit but of a comment, in a rolling restart and in a join', async () => {
  const [project, config] = await running('raft(api)', 'abc');
  await project.stop('a');
  const files = filesOf('a');
  expect(await project.refusal('a', project.deploy(rareEdit))).toMatch(/has been edited.*snapshot restore/);
  expect(filesOf('a')).toEqual(files);
  await project.start('a', project.deploy([['/* more */', '// Nothing more.']]));
  expect(await project.ask(config, 'balance Ann')).toBe('445');
  await project.stop('c', 'SIGKILL');
  rmSync(join(bench.folder, 'c'), { recursive: true });
  expect(await project.refusal('c', project.deploy(rareEdit), ['--join'])).toMatch(/node [ab] runs.*has been edited/);
  await project.start('c', config, ['--join']);
});

it.runIf(isCampaign)('a node of raft(api) warns if its time zone data differ from a peer', async () => {
  const { bench: own, serve, kill, nodes } = await clusterOf('raft', 2);
  const other = own.file('other.cjs', "Object.defineProperty(process.versions, 'tz', { value: '1999a' });");
  await Promise.all([serve('a'), serve('b', [], { execArgv: ['--require', other] })]);
  await kill('a');
  await serve('a');
  await nodes.get('a').printed(`time zone data 1999a instead of ${process.versions.tz}`);
});

it.runIf(isCampaign).each(replicatedOr('handlers'))(
  'a lone node of %s takes an edit only after a clean stop',
  async (form) => {
    const [project, first] = await running(form, 'a');
    await project.stop('a', 'SIGKILL');
    rmSync(dirname(first), { recursive: true });
    expect(await project.refusal('a', project.deploy(rareEdit))).toMatch(/another state.*"deposit"/);
    await project.start('a', project.deploy());
    await project.stop('a');
    const [swapped, withFee] = [project.deploy(edits.swapped), project.deploy(edits.fee)];
    expect(await project.refusal('a', swapped)).toContain('"payer" of "pay" would be read as "payee"');
    await project.start('a', withFee);
    if (form === 'raft(api)') await project.node('a').printed('"event":"codeChanged"');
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

it.runIf(isCampaign).each(replicatedOr('handlers'))(
  '%s takes the repair of a request that reads the clock',
  async (form) => {
    const project = new Project(bench, form, await bench.ports(1));
    const config = project.deploy([['/* more */', 'ticket: { returns: S.nat, apply: (s) => [s, Date.now()] },']]);
    await project.start('a', config);
    await project.write(config);
    const client = bench.start('client', '--config', config, '--timeout', '60000', 'ticket');
    if (form === 'handlers') expect((await project.node('a').ended).stderr).toContain('Date.now()');
    else {
      expect(await client.ended).toSatisfy(({ stdout, stderr }) =>
        `${stdout}${stderr}`.includes('is not deterministic'),
      );
      await project.stop('a', 'SIGTERM');
    }
    const repaired = 'ticket: { returns: S.nat, apply: (s) => [{ ...s, next: (s.next ?? 0) + 1 }, s.next ?? 0] },';
    await project.start('a', project.deploy([['/* more */', repaired]]));
    expect(await project.ask(config, 'balance Ann')).toBe('445');
  },
);

it.runIf(isCampaign).each(replicatedOr('handlers'))(
  '%s takes a hand-written upgrade, and its rollback',
  async (form) => {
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
      await project.start(id, release, form === 'handlers' ? [] : ['--accept-changed-code']);
    }
    expect([await project.ask(next, 'upgrade'), await project.ask(config, 'deposit Ann 11')]).toEqual(['ok', 'ok']);
    expect(await project.ask(config, 'balance Ann')).toBe('455');
  },
);

it.runIf(isCampaign).each(['raft(api)'] as const)('%s stops a replica whose edit was forced', async (form) => {
  const [project, config] = await running(form, 'abc');
  await project.stop('c');
  await project.start('c', project.deploy(rareEdit), ['--accept-changed-code']);
  let total = 0;
  for (; project.node('c').child.exitCode === null; total += 77777)
    expect(await project.ask(config, 'deposit di 77777')).toBe('ok');
  expect((await project.node('c').ended).stderr).toContain('STATE_DIFFERS');
  expect(await project.ask(config, 'balance di')).toBe(String(total));
});
