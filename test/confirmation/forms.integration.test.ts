/** Real nodes of applications over bytes, `raft` and `primaryBackup`, one of whose machines computes other results. */
import { expect, it, onTestFinished } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, lastJson, type Running, type RunOptions } from '../cli/command-line.js';
import { beforeEffects, eventually } from '../service/releases.js';

/** An article costs 100, but 90 on the machine that its name ends with. No sample shows that input. */
const till = `import { S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';
import { primaryBackup, reliable, seqNum } from 'ironkeel/transformers';
const price = (article) => (article === 'rare-' + process.argv[process.argv.indexOf('--node') + 1] ? 90 : 100);
const api = service({ name: 'till', init: 0, requests: {
  sell: { args: { article: S.text(20) }, returns: S.nat, apply: (sum, { article }) => [sum + price(article), sum + price(article)] },
  total: { returns: S.nat, read: (sum) => sum },
} });
const machine = { name: 'till', initial: 0, apply: (sum, request) => {
  const [verb, article] = Buffer.from(request).toString().split(' ');
  const state = verb === 'sell' ? sum + price(article) : sum;
  return { state, reply: Buffer.from(String(state)) };
} };`;

/** `form` is the module's export, such as `raft(api)`, or `machine on ENGINE`. */
const tills = async (form: string, settings = '') => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const [exported, engine] = form.split(' on ');
  const module = bench.file('till.mjs', `${till}\nexport default ${exported};`);
  const ids = form.includes('primaryBackup') ? 'ab' : 'abc';
  const system = engine === undefined ? module : `${engine}\napplication: ${module}`;
  const config = await bench.cluster(ids.length, `system: ${system}\n${settings}`);
  const nodes: Record<string, Running> = {};
  const serve = (some: string, run: RunOptions = {}, ...flags: string[]) =>
    Promise.all(
      [...some].map((id) => {
        const places = ['--config', config, '--data-dir', `${bench.folder}/${id}`, '--trace-dir', bench.folder];
        nodes[id] = bench.startWith(run, ['serve', '--node', id, ...places, ...flags]);
        return nodes[id].printed('"event":"ready"');
      }),
    );
  const kill = async (id: string) => nodes[id].child.kill('SIGKILL') && nodes[id].ended;
  const ask = async (line: string, timeoutMs = 60_000) => {
    const words = form.includes('api') ? line.split(' ') : ['request', line];
    const { stdout, stderr } = await bench.run('client', '--config', config, `--timeout=${timeoutMs}`, ...words);
    return (stdout || stderr).trim();
  };
  const leader = () =>
    eventually(async () => {
      const { rows } = lastJson((await bench.run('status', '--config', config, '--json')).stdout);
      return rows.find(({ role }) => role === 'leader' || role === 'coordinator').id;
    });
  const logged = (text: string) => Promise.all([...ids].map((id) => nodes[id].printed(text)));
  return { ids, nodes, serve, kill, ask, leader, logged };
};

it.each([
  'raft(api)',
  'machine on ironrsm',
  ...campaignOnly(
    'seqNum(raft(api))',
    'raft(machine)',
    'machine on raft',
    'machine on wormpaxos',
    'reliable(raft(machine))',
  ),
])('under %s, no client sees what only the leader computes', async (form) => {
  const { ids, nodes, serve, ask, leader } = await tills(form);
  await serve(ids, {}, ...(form.includes(' on ') ? beforeEffects : []));
  expect(await ask('sell bread')).toBe('100');
  const odd = await leader();
  expect([await ask(`sell rare-${odd}`), await ask('total')]).toEqual(['200', '200']);
  // These cannot readmit a node, so a restart would not help.
  const code = /wormpaxos|seqNum|reliable/.test(form) ? 1 : 3;
  expect(await nodes[odd].ended).toMatchObject({ code, stderr: expect.stringContaining('STATE_DIFFERS') });
});

it.each(['primaryBackup(api)', ...campaignOnly('reliable(primaryBackup(api))', 'seqNum(primaryBackup(api))')])(
  'under %s, a request with two results fails and changes nothing',
  async (form) => {
    const { nodes, serve, kill, ask } = await tills(form);
    // The first request arrives before the bootstrap, and so before the switch to a version that confirms results.
    const first = ask('sell rare-a');
    const started = serve('a');
    await nodes.a.printed('"event":"waiting"');
    await Promise.all([started, serve('b')]);
    expect(await first).toContain('computed different results');
    expect(await ask('sell rare-b')).toContain('computed different results');
    await nodes.b.printed('IRONKEEL_RESULTS_DIFFER');
    await Promise.all([kill('a'), kill('b')]);
    await serve('ab');
    expect(await ask('sell bread')).toBe('100');
  },
);

it.runIf(isCampaign).each(['raft(api)', 'primaryBackup(api)'])(
  'under %s, confirmResults: false lets one node decide',
  async (form) => {
    const { ids, serve, ask, leader } = await tills(form, 'parameters: { confirmResults: false }\n');
    await serve(ids);
    expect(await ask('sell bread')).toBe('100');
    expect(await ask(`sell rare-${ids === 'ab' ? 'a' : await leader()}`)).toBe('190');
  },
);
