/** Edits without a version, and libraries that write or freeze, on real nodes. */

import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const ask = async (config: string, line: string): Promise<string> => {
  const { stdout, stderr } = await bench.run('client', '--config', config, '--timeout=60000', ...line.split(' '));
  return `${stdout}${stderr}`.trim();
};

let modules = 0;
const wallet = ({ init = '', account = '', more = '', head = '' } = {}): string =>
  bench.file(
    `wallet-${++modules}.mjs`,
    `import { PersistentMap, S, service } from 'ironkeel'; ${head}
export default service({ name: 'wallet', init: { accounts: PersistentMap.empty(), ${init} }, ${more} requests: {
  deposit: { args: { n: S.nat }, returns: S.nat, apply: (s, { n }) => {
    const old = s.accounts.get('ann') ?? { cents: 0 };
    return [{ ...s, accounts: s.accounts.set('ann', { cents: old.cents + n, ${account} }) }, old.cents + n];
  } } } });`,
  );

it.runIf(isCampaign).each(['ironrsm', 'raft'])(
  '%s keeps its data through edits that need a version',
  async (engine) => {
    const ids = 'abc';
    const cluster = await serviceCluster(bench, engine, 'test', ids);
    const first = wallet();
    const deposit = () => ask(cluster.config(first), 'deposit 5');
    const deploy = (module: string) => cluster.restart(ids, module);
    await cluster.serve(ids, first);
    expect(await deposit()).toBe('5');

    await cluster.stop('a');
    expect(await cluster.start('a', wallet({ init: 'bonus: 0' })).ended).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/state\.bonus, which the stored data lacks.*needs a new version/),
    });
    await cluster.serve('a', first);

    // A node judges the data on its own disk, where a kill may have cost it the deposit.
    await cluster.status('--wait');
    await cluster.stop('a', 'SIGTERM');
    expect(
      await cluster.start('a', wallet({ more: 'invariants: { empty: (s) => s.accounts.size === 0 },' })).ended,
    ).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('invariant "empty" does not hold'),
    });
    await cluster.serve('a', first);
    expect(await deposit()).toBe('10');

    const account = 'visits: old.visits + 1';
    const edited = wallet({ account });
    await deploy(edited);
    expect(await deposit()).toContain('deposit would store NaN in state.accounts.ann.visits');
    await deploy(first);
    expect(await deposit()).toBe('15');

    const migrate =
      '(s) => ({ accounts: PersistentMap.mapValues(s.accounts, (a) => ({ ...a, visits: 0 })), bonus: 0 })';
    const head = `import from from ${JSON.stringify(`./${first.split('/').at(-1)}`)};`;
    await deploy(wallet({ init: 'bonus: 0', account, head, more: `upgrade: { from, migrate: ${migrate} },` }));
    await cluster.reaches(2);
    expect(await deposit()).toBe('20');
  },
);

/** A service on immer, on dayjs, which is outside strict mode, and on a library that caches and sets in place. */
const orders = (form: string): string => {
  mkdirSync(join(bench.folder, 'node_modules/measure'), { recursive: true });
  for (const name of ['immer', 'dayjs'])
    symlinkSync(
      fileURLToPath(new URL(`../../node_modules/${name}`, import.meta.url)),
      join(bench.folder, 'node_modules', name),
    );
  bench.file(
    'node_modules/measure/index.js',
    `exports.total = function (items) { return items.total || (items.total = items.reduce(function (a, b) { return a + b; })); };
exports.close = function (order) { order.isClosed = true; return order; };`,
  );
  return bench.file(
    'orders.mjs',
    `import dayjs from 'dayjs'; import { produce } from 'immer'; import measure from 'measure';
import { PersistentMap, S, service } from 'ironkeel'; import { raft } from 'ironkeel/systems/raft';
export const api = service({ name: 'orders', init: PersistentMap.of([[1, { items: [3, 4], paid: 0 }]]), requests: {
  pay: { returns: S.nat, apply: (s) => [s.set(1, produce(s.get(1), (o) => void o.paid++)), measure.total(s.get(1).items)] },
  close: { apply: (s) => [s.set(1, measure.close(s.get(1))), 'ok'] },
  year: { returns: S.nat, read: () => dayjs('2020-06-15').year() } } });
export default ${form === 'raft(api)' ? form : 'api'};`,
  );
};

const ordersOn = async (form: string, size: number) => {
  const module = orders(form);
  const config = await bench.cluster(
    size,
    form === 'raft(api)' ? `system: ${module}\n` : `system: ${form}\napplication: ${module}\n`,
  );
  const serve = async (id: string, options = {}) => {
    const places = ['--config', config, '--data-dir', join(bench.folder, id), '--trace-dir', bench.folder];
    const node = bench.startWith(options, ['serve', '--node', id, ...places]);
    await node.printed('"event":"ready"');
    return node;
  };
  return { config, serve };
};

const forms = ['ironrsm', 'raft', 'raft(api)'];

it.each(sized(['raft'], forms))(
  '%s serves a harmless ignored write with a warning, and fails a lost one',
  async (form) => {
    const { config, serve } = await ordersOn(form, 1);
    const node = await serve('a');
    await eventually(async () => expect(await ask(config, 'close')).toContain('in place'));
    expect([await ask(config, 'pay'), await ask(config, 'pay')]).toEqual(['7', '7']);
    await node.printed('pay writes to its frozen state');
  },
);
