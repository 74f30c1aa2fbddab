/** What real nodes do with builds that cannot be recorded, with inputs that change, and with withdrawn builds. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

let modules = 0;
const tally = (step: string, more = ''): string => `service({ name: 'tally', init: 0, ${more} requests: {
  add: { args: { n: S.nat }, returns: S.nat, apply: (sum, { n }) => [sum + ${step}, sum + ${step}] } } })`;
const moduleOf = (head: string, service: string): string =>
  bench.file(
    `tally-${++modules}.mjs`,
    `import fs from 'node:fs'; import { S, service } from 'ironkeel'; ${head}\nexport default ${service};`,
  );

const running = async (engine: string, ids: string, module: string, ...flags: string[]) => {
  const cluster = await serviceCluster(bench, engine, 'test', ids);
  const config = cluster.config(moduleOf('', tally('n')));
  await cluster.serve(ids, module, ...flags);
  const add = async (n = 1) =>
    Number((await bench.run('client', '--config', config, '--timeout', '60000', 'add', `${n}`)).stdout);
  const refusal = async (id: string, next: string) => {
    const { code, stderr } = await cluster.start(id, next).ended;
    expect(code).toBe(2);
    return stderr;
  };
  await Promise.all([...ids].map((id) => cluster.nodes[id].printed('"event":"serviceVersion"')));
  return { ...cluster, add, refusal };
};

/** No sample has this argument. */
const rare = 987_654;

it.each(['ironrsm', ...campaignOnly('raft')])(
  '%s refuses an edit of an open build, and takes it as a version',
  async (engine) => {
    const timer = 'setInterval(() => {}, 1000).unref();';
    const edited = `(n === ${rare} ? 1 : n)`;
    const cluster = await running(engine, 'ab', moduleOf(timer, tally('n')));
    expect(cluster.nodes.a.stderr).toMatch(/codeUnchecked.*setInterval.*is open/);
    expect(await cluster.add()).toBe(1);
    await cluster.restart('a', moduleOf(`${timer} // A comment.`, tally('n')));
    await cluster.stop('a');
    expect(await cluster.refusal('a', moduleOf(timer, tally(edited)))).toMatch(
      /stored copy because it uses setInterval.*as version 2/,
    );
    const next = moduleOf(timer, tally(edited, `upgrade: { from: ${tally('n')} },`));
    await cluster.serve('a', next);
    expect(await cluster.add(rare)).toBe(1 + rare);
    await cluster.restart('b', next);
    await cluster.reaches(2);
    expect(await cluster.add(rare)).toBe(2 + rare);
    await cluster.stop('ab');
  },
);

it.each([
  [
    'const scale = import.meta.url.includes("apart") ? 2 : 1;',
    'scale * n',
    'a recorded copy of it differs from the original',
  ],
  ...campaignOnly(['', 'n + Number(fs.existsSync("/absent/" + n))', 'asks for exists /absent/']),
])('%s %s is open, because of its samples', async (head, step, why) => {
  const cluster = await running('ironrsm', 'a', moduleOf(head, tally(step)));
  expect(cluster.nodes.a.stderr).toMatch(new RegExp(`cannot store this build.*${why}`));
  expect(readdirSync(cluster.data('a')).filter((name) => name.startsWith('build-'))).toEqual([]);
});

it('samples print nothing, and start nothing', async () => {
  const effect = join(bench.folder, 'effect');
  const head = `import { nextTick } from 'node:process'; console.log('loading');
    import { pbkdf2 } from 'node:crypto'; let calls = 0; const write = () => fs.writeFileSync(${JSON.stringify(effect)}, '');
    const once = () => [write, () => pbkdf2('a', 'b', 1, 8, 'sha256', () => fs.openSync(${JSON.stringify(effect)}, 'a'))][calls++]?.();
    const note = (n) => (once(), console.log('adding', n), fs.writeSync(1, 'adding\\n'), nextTick(() => fs.writeFileSync(${JSON.stringify(effect)}, '')), n);`;
  const cluster = await running('ironrsm', 'a', moduleOf(head, tally('note(n)')));
  await cluster.stop('a', 'SIGTERM');
  const { stdout, stderr } = await cluster.nodes.a.ended;
  expect([stdout, stderr.includes('codeUnchecked'), readdirSync(bench.folder).includes('effect')]).toEqual([
    'loading\n'.repeat(3),
    false,
    false,
  ]);
});

it.runIf(isCampaign).each(['leader', 'follower'])(
  'a stored build stops a %s at a file outside its recording, and the build itself takes over',
  async (role) => {
    const step = `(n === ${rare} ? Number(fs.existsSync('/absent/' + n)) + 5 : n)`;
    const old = moduleOf('', tally(step));
    const next = moduleOf('', tally(`10 * ${step}`));
    const cluster = await running('ironrsm', 'ab', old);
    expect(await cluster.add(0)).toBe(0);
    await cluster.restart('b', next);
    expect(await cluster.add(0)).toBe(0);
    // A leader that stops transfers its leadership.
    if (role === 'leader') await cluster.restart('a', old, 'SIGTERM');
    const sum = cluster.add(rare);
    await eventually(() => expect(cluster.nodes.b.child.exitCode).not.toBeNull());
    expect(await cluster.nodes.b.ended).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/asks for exists \/absent\/987654, which is not part of its recording/),
    });
    await cluster.serve('b', old);
    expect(await sum).toBe(5);
    expect(await cluster.add(0)).toBe(5);
    await eventually(async () => expect((await cluster.rows()).map(({ lag }) => lag?.value)).toEqual([0, 0]));
    await cluster.restart('ba', next, 'SIGTERM');
    expect(await cluster.add(0)).toBe(5);
    await eventually(() => expect(cluster.nodes.a.stderr).toContain('"event":"serviceVersion"'));
    expect(await cluster.add()).toBe(15);
  },
);

const alarm = (factor: number): string =>
  moduleOf(
    '',
    `service({ name: 'tally', init: 0, requests: {
  add: { args: { n: S.nat }, returns: S.nat, apply: (sum, { n }) => [sum + n, sum + n] },
  arm: { args: { n: S.nat }, timed: true, apply: (sum, { n }, { schedule }) => [sum, schedule('t', 1000, { tag: 'ring', n }) ?? 'ok'] },
  ring: { args: { n: S.nat }, apply: (sum, { n }) => [n === ${rare} && !fs.existsSync('/absent/' + n) ? ${factor} : sum, 'ok'] } } })`,
  );

it.each(['raft', ...campaignOnly('ironrsm')])(
  'on %s, a timer that reads outside the recording waits for the switch',
  async (engine) => {
    const [old, next] = [alarm(1), alarm(10)];
    const cluster = await running(engine, 'abc', old);
    await cluster.passesFirstSwitch('abc');
    await cluster.restart('c', next, 'SIGTERM');
    cluster.nodes.c.child.kill('SIGSTOP');
    await cluster.restart('ab', next, 'SIGTERM');
    const armed = await bench.run('client', '--config', cluster.config(old), '--timeout=60000', 'arm', `${rare}`);
    expect(armed.code).toBe(0);
    await sleep(3000);
    cluster.nodes.c.child.kill('SIGCONT');
    await Promise.all([...'abc'].map((id) => cluster.nodes[id].printed('"event":"serviceVersion"')));
    await eventually(async () => expect(await cluster.add(0)).toBe(10));
    await cluster.stop('abc');
  },
);

it('a changed file waits, switches with an edit, and stays in the data directory', async () => {
  const rates = bench.file('rates', '2,1,hunter2');
  const head = `const [usual, other] = fs.readFileSync(${JSON.stringify(rates)}, 'utf8').split(',').map(Number);`;
  const service = tally(`(n === ${rare} ? other : usual * n)`);
  const old = moduleOf(head, service);
  const journals = join(bench.folder, 'journals');
  const cluster = await running('ironrsm', 'ab', old, '--journal', journals);
  expect(await cluster.add()).toBe(2);
  expect(
    await bench.run('snapshot', 'save', '--config', cluster.config(old), join(bench.folder, 'backup')),
  ).toMatchObject({ code: 0 });
  const holders = () =>
    readdirSync(bench.folder, { recursive: true })
      .map(String)
      .filter((name) => name !== 'rates' && statSync(join(bench.folder, name)).isFile())
      .filter((name) =>
        new RegExp(`hunter2|${btoa('2,1,hunter2')}`).test(readFileSync(join(bench.folder, name), 'latin1')),
      );
  await cluster.stop('ab', 'SIGTERM');
  expect(holders().sort()).toEqual([
    expect.stringMatching(/^test-a\/build-/),
    expect.stringMatching(/^test-b\/build-/),
  ]);
  expect(cluster.nodes.a.stderr).not.toContain('hunter2');
  await cluster.serve('b', old);
  bench.file('rates', '3,1');
  await cluster.serve('a', old);
  await cluster.nodes.a.printed('restart with a change of the file');
  const next = moduleOf(`${head} // New rates.`, service);
  await cluster.restart('a', next);
  expect(await cluster.add()).toBe(4);
  if (isCampaign) {
    bench.file('rates', '2,7');
    await cluster.restart('a', old);
    expect(await cluster.add(0)).toBe(4);
    bench.file('rates', '3,1');
    await cluster.restart('a', next);
  }
  await cluster.restart('b', next);
  await cluster.nodes.a.printed('"event":"serviceVersion"');
  expect(await cluster.add()).toBe(7);
  if (isCampaign) {
    await cluster.restart('ab', next, 'SIGTERM');
    await cluster.restart('ab', next, 'SIGTERM');
    await cluster.stop('ab');
    expect(holders()).toEqual([]);
  }
});

it.runIf(isCampaign)(
  'a build that was rolled back before its switch is loaded only if the cluster has switched to it',
  async () => {
    const old = moduleOf('', tally('n'));
    const next = moduleOf('', tally('10 * n'));
    const cluster = await running('ironrsm', 'ab', old);
    await cluster.restart('b', next);
    await cluster.restart('b', old);
    const marks = () => readdirSync(cluster.data('b')).filter((name) => name.startsWith('pending-'));
    expect([await cluster.add(), marks().length]).toEqual([1, 1]);
    await cluster.restart('ba', next);
    await cluster.nodes.b.printed('"event":"serviceVersion"');
    expect([await cluster.add(), marks()]).toEqual([11, []]);
    // As if b had stopped just before the switch.
    await cluster.stop('b');
    const [build] = /(?<=Build )\w{12}/.exec(await cluster.status());
    bench.file(`test-b/pending-build-${build}`, '');
    await cluster.serve('b', old);
    expect([await cluster.add(), marks()]).toEqual([21, []]);
    await cluster.stop('ab');
    bench.file(`test-b/pending-build-${build}`, '');
    expect(await cluster.refusal('b', old)).toContain('Start the node again');
    await cluster.serve('ab', old);
    await cluster.nodes.b.printed('"event":"serviceVersion"');
    expect(await cluster.add()).toBe(22);
  },
);

it.runIf(isCampaign)('a node does not run other code as an open build to which the cluster has switched', async () => {
  const old = moduleOf('', tally('n'));
  const next = moduleOf('setInterval(() => {}, 1000).unref();', tally(`(n === ${rare} ? 1 : n)`));
  const cluster = await running('raft', 'abc', old);
  await cluster.restart('c', next);
  await cluster.stop('cab');
  await cluster.serve('ab', next, '--switch-with-majority');
  await cluster.nodes.a.printed('"event":"serviceVersion"');
  await cluster.nodes.b.printed('"event":"serviceVersion"');
  expect(await cluster.refusal('c', old)).toMatch(/needs build \w+ .* has no copy of it, because it uses setInterval/);
  await cluster.stop('ab');
});
