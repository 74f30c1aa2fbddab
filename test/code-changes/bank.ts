/** A user's project in each form, its edits, and its nodes. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Bench, Running } from '../cli/command-line.js';

export const forms = ['ironrsm', 'raft', 'raft(api)', 'handlers'] as const;
export type Form = (typeof forms)[number];

/** Replacements in the source. */
export type Edit = readonly (readonly [from: string, to: string])[];

const rules = 'export const interest = (total) => Math.floor(total / 10);';

const bank = `import { messagesOf, PersistentMap, S, service } from 'ironkeel';
import { interest } from './rules.mjs';
const name = S.text(16);
const amount = S.int(1, 100000);
const of = (s, who) => s.totals.get(who) ?? 0;
const add = (s, who, n) => ({ ...s, totals: s.totals.set(who, of(s, who) + n) });
const api = service({ name: 'bank', init: { totals: PersistentMap.empty(), reserve: 7 }, requests: {
  deposit: { args: { who: name, amount }, apply: (s, { who, amount }) => [add(s, who, amount), 'ok'] },
  pay: { args: { payer: name, payee: name, amount }, apply: (s, { payer, payee, amount }) =>
    of(s, payer) < amount ? { error: 'no funds' } : [add(add(s, payer, -amount), payee, amount), 'ok'] },
  accrue: { args: { who: name }, apply: (s, { who }) => [add(s, who, interest(of(s, who))), 'ok'] },
  balance: { args: { who: name }, returns: S.int(-1e12, 1e12), read: (s, { who }) => of(s, who) },
  /* more */
} });`;

const endings: Readonly<Record<Form, string>> = {
  ironrsm: 'export default api;',
  raft: 'export default api;',
  'raft(api)': `import { raft } from 'ironkeel/systems/raft';\nexport default raft(api);`,
  handlers: `import { handlers } from 'ironkeel/transformers';
export default handlers({ name: 'bank', nodes: [1, 3], api, sendTo: 'first node', init: () => api.init,
  messages: messagesOf({ copy: { input: api.request } }),
  onMessage: (s, { input }) => api.apply(s, input)[0],
  onInput: (s, input, id, { reply, broadcast }) => {
    const [next, result] = api.apply(s, input);
    broadcast({ tag: 'copy', input });
    reply(id, result);
    return next;
  },
});`,
};

const depositing = (code: string): Edit => [["[add(s, who, amount), 'ok']", `[${code}, 'ok']`]];

export const edits: Readonly<Record<string, Edit>> = {
  fee: depositing('add(s, who, amount - 1)'),
  swapped: [['payer: name, payee: name', 'payee: name, payer: name']],
};

export const rareEdit: Edit = depositing('add(s, who, amount === 77777 ? 1 : amount)');

export const handWrittenUpgrade: Edit = [
  ['/* more */', "upgrade: { apply: (s) => [{ ...s, fee: 1 }, 'ok'] },"],
  ...depositing('add(s, who, amount - (s.fee ?? 0))'),
];

/** Version 2, with reordered arguments and a new one. */
export const secondVersion = (fee: number): Edit => [
  [
    'export default api;',
    `export default service({ name: 'bank', version: 2, init: api.init, upgrade: { from: api, migrate: (s) => s }, requests: {
  deposit: { args: { amount, who: name, times: S.optional(S.int(1, 9), 1) },
    apply: (s, { who, amount, times }) => [add(s, who, times * amount - ${fee}), 'ok'] },
  balance: { args: { who: name }, returns: S.int(-1e12, 1e12), read: (s, { who }) => of(s, who) },
} });`,
  ],
];

export class Project {
  readonly nodes = new Map<string, Running>();
  readonly #bench: Bench;
  readonly #form: Form;
  readonly #ports: readonly number[];
  #releases = 0;

  constructor(bench: Bench, form: Form, ports: readonly number[]) {
    this.#bench = bench;
    this.#form = form;
    this.#ports = ports;
  }

  /** Writes a release into a new directory, and returns its configuration. */
  deploy(edit: Edit = []): string {
    const [bench, form, directory] = [this.#bench, this.#form, `release-${++this.#releases}`];
    const edited = (source: string): string => edit.reduce((text, [from, to]) => text.replaceAll(from, to), source);
    for (const [from] of edit) expect(`${rules}${bank}${endings[form]}`).toContain(from);
    mkdirSync(join(bench.folder, directory));
    bench.file(`${directory}/rules.mjs`, edited(rules));
    bench.file(`${directory}/bank.mjs`, edited(`${bank}\n${endings[form]}`));
    const system = form === 'ironrsm' || form === 'raft' ? `${form}\napplication: ./bank.mjs` : './bank.mjs';
    const nodes = this.#ports.map((port, i) => `  - { id: ${'abc'[i]}, address: "127.0.0.1:${port}" }\n`).join('');
    return bench.file(`${directory}/cluster.yaml`, `cluster: bank\nsystem: ${system}\nnodes:\n${nodes}`);
  }

  node(id: string): Running {
    return this.nodes.get(id) as Running;
  }

  /** `ids` has a letter for each node. */
  async start(ids: string, config: string, flags: readonly string[] = [], program?: string): Promise<void> {
    const { folder } = this.#bench;
    for (const id of ids) {
      const words = ['serve', '--config', config, '--node', id, '--data-dir', join(folder, id), '--trace-dir', folder];
      this.nodes.set(id, this.#bench.startWith(program === undefined ? {} : { program }, [...words, ...flags]));
    }
    await Promise.all([...ids].map((id) => this.node(id).printed('"event":"ready"')));
  }

  /** The error of a node that must not start. */
  async refusal(id: string, config: string, flags: readonly string[] = []): Promise<string> {
    await expect(this.start(id, config, flags)).rejects.toThrow(/ended \(\d+\) without/);
    const { code, stderr } = await this.node(id).ended;
    expect(code, stderr).toBe(2);
    return stderr;
  }

  async stop(ids: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    for (const id of ids) this.node(id).child.kill(signal);
    await Promise.all([...ids].map((id) => this.node(id).ended));
  }

  async ask(config: string, line: string, program?: string): Promise<string> {
    const words = ['client', '--config', config, '--timeout', '60000', ...line.split(' ')];
    const { stdout, stderr } = await (program
      ? this.#bench.startWith({ program }, words).ended
      : this.#bench.run(...words));
    return `${stdout}${stderr}`.trim();
  }

  /** Leaves Ann with 445. */
  async write(config: string): Promise<void> {
    const lines = [
      'deposit Ann 505',
      'pay Ann bob 100',
      'pay bob Ann 300',
      'accrue Ann',
      'deposit cy 77777',
      'balance Ann',
    ];
    const replies: string[] = [];
    for (const line of lines) replies.push(await this.ask(config, line));
    expect(replies).toEqual(['ok', 'ok', expect.stringContaining('no funds'), 'ok', 'ok', '445']);
  }
}
