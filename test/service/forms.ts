/** One service as `raft(api)`, `primaryBackup(api)` and `handlers`, on real durable nodes. */
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { Bench, type Running, type RunOptions } from '../cli/command-line.js';

const forms = {
  'application on ironrsm': 'api',
  'application on raft': 'api',
  'application on wormpaxos': 'api',
  raft: 'raft(api)',
  primaryBackup: 'primaryBackup(api)',
  handlers: `handlers({ name: 'pages', nodes: [1, 3], api, sendTo: 'first node', init: () => api.init,
    onInput: (state, input, request, { reply }) => {
      if (input.tag === 'wait') return Promise.reject(new Error('no such page'));
      if (input.tag === 'fail') throw (reply(request, 'ok'), new Error('no such page'));
      const [next, result] = api.apply(state, input);
      return reply(request, result), next;
    } })`,
};

export type Form = keyof typeof forms;

const pages = `export const api = service({ name: 'pages', init: OrderedMap.empty(), requests: {
  add: { args: { bytes: S.int(0, 1e6) }, apply: (all, { bytes }) => [all.set('p' + all.size, 'x'.repeat(bytes)), 'ok'] },
  clear: { apply: () => [OrderedMap.empty(), 'ok'] },
  size: { returns: S.nat, read: (all) => all.size },
  max: { args: { n: S.int(0, 2e5) }, returns: S.nat, read: (_, { n }) => Math.max(0, ...Array(n).fill(1)) },
  wait: { apply: async () => { throw new Error('no such page'); } },
  fail: { apply: () => { throw new Error('no such page'); } },
  mark: { args: { n: S.nat }, apply: (all, { n }) => [n === 4711 ? all.set('site', process.env.SITE ?? '') : all, 'ok'] },
} });`;

export const moduleOf = (form: Form, source: string): string => `import { OrderedMap, S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';
import { handlers, primaryBackup } from 'ironkeel/transformers';
${source}
export default ${forms[form]};`;

/** A cluster of `size` nodes, none of which runs yet. It ends with the test. `source` declares `api`. */
export const clusterOf = async (form: Form, size: number, settings = '', source = pages) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const module = bench.file('pages.mjs', moduleOf(form, source));
  const engine = form.split('application on ')[1];
  const system = engine === undefined ? module : `${engine}\napplication: ${module}`;
  const config = await bench.cluster(size, `system: ${system}\n${settings}`);
  const dataOf = (id: string): string => join(bench.folder, id);
  const nodes = new Map<string, Running>();
  return {
    bench,
    module,
    config,
    dataOf,
    nodes,
    ids: 'abc'.slice(0, size),
    serve: (ids: string, flags: readonly string[] = [], options: RunOptions = {}) =>
      Promise.all(
        [...ids].map((id) => {
          const places = ['--config', config, '--data-dir', dataOf(id), '--trace-dir', bench.folder];
          const node = bench.startWith(options, ['serve', '--node', id, ...places, ...flags]);
          nodes.set(id, node);
          return node.printed('"event":"ready"');
        }),
      ),
    kill: (ids: string) =>
      Promise.all([...ids].map((id) => nodes.get(id)?.child.kill('SIGKILL') && nodes.get(id)?.ended)),
    ask: async (line: string): Promise<string> => {
      const { stdout, stderr } = await bench.run('client', '--config', config, '--timeout=60000', ...line.split(' '));
      return `${stdout}${stderr}`.trim();
    },
  };
};

export const patiently = { timeout: 60_000, interval: 200 };
