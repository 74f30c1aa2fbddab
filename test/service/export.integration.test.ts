/** `ironkeel inspect` on the backup of a service, and a coded refusal on its way to real clients. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { serviceCluster } from './releases.js';

const entry = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));

const bank = `import { PersistentMap, S, service } from ${JSON.stringify(entry)};
const amount = S.bigint(0n, 2n ** 64n);
export default service({ name: 'bank', init: { accounts: PersistentMap.empty(), count: 0 },
  events: { opened: amount }, consumers: ['mail'], requests: {
  open: { args: { name: S.text(8), amount }, returns: amount, timed: true, errors: { exists: { amount } },
    apply: ({ accounts, count }, { name, amount }, { schedule, emit }) => {
      if (accounts.has(name)) return { error: 'it exists', code: 'exists', details: accounts.get(name) };
      emit('opened', amount);
      schedule(name, 3_600_000, { tag: 'close', name });
      return [{ accounts: accounts.set(name, { amount }), count: count + 1 }, amount];
    } },
  close: { internal: true, args: { name: S.text(8) }, apply: (state) => [state, 'ok'] },
} });
`;

it.each(['ironrsm', ...campaignOnly('raft')])(
  '%s exports every acknowledged write, without the code',
  async (engine) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const module = bench.file('bank.mjs', bank);
    const application = `${module}\nadministrators: ["127.0.0.1:${(await bench.ports(1))[0]}"]`;
    const cluster = await serviceCluster(bench, engine, 'test', engine === 'raft' ? 'abc' : 'a');
    await cluster.serve(engine === 'raft' ? 'abc' : 'a', application);
    const config = ['--config', cluster.config(application)];
    const client = await connect(config[1], { timeoutMs: 120_000 });
    onTestFinished(() => client.close());

    const large = 2n ** 53n + 1n;
    expect(await client.call('open', 'ann', large)).toBe(large);
    const refusal = { tag: 'Refused', known: 'not executed', code: 'exists', details: { amount: large } };
    await expect(client.call('open', 'ann', 1n)).rejects.toMatchObject(refusal);
    const refused = await bench.run('client', 'open', 'ann', '1', ...config);
    expect(refused.stderr).toContain(`it exists (exists: {"amount":"${large}"})`);
    expect(await client.call('request', 'close ann')).toContain('close is internal');

    const backup = join(bench.folder, 'backup');
    expect(await bench.run('snapshot', 'save', backup, ...config)).toMatchObject({ code: 0 });
    writeFileSync(module, 'throw new Error("the module was loaded");');
    const { code, stdout, stderr } = await bench.run('inspect', backup, '--export', '-');
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout.trim().split('\n').map(JSON.parse)).toMatchObject([
      { type: 'header', kind: 'snapshot', service: 'bank', serviceVersion: 1, cursors: { mail: 0 }, mayLack: null },
      { type: 'entry', path: 'accounts', key: 'ann', value: { amount: String(large) } },
      { type: 'value', path: 'count', value: 1 },
      { type: 'timer', key: 'ann', request: { tag: 'close', name: 'ann' } },
      { type: 'event', id: 1, name: 'opened', value: String(large) },
    ]);

    const cut = bench.file('cut.snapshot', readFileSync(join(backup, 'a.snapshot')).subarray(0, -9));
    expect(await bench.run('inspect', cut)).toMatchObject({ code: 2, stderr: expect.stringContaining('truncated') });
  },
);
