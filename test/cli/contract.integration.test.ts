/**
 * The contract that every registered system meets on real processes: it serves, answers, survives a crash of all its
 * nodes, and its journals pass an audit. Framework features are tested elsewhere, with one system only.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemNames } from '../../src/cli/systems/systems.js';
import { Bench, lastJson, logLines, type Running } from './command-line.js';

/** What the contract cannot find out by itself. A system without clients or required settings needs no row. */
interface Row {
  /** Extra lines for the cluster configuration. */
  readonly settings?: string;
  /** The `group` of all nodes. */
  readonly group?: string;
  /** For a store without a counter: a key for `ironkeel client get` and `put`. */
  readonly register?: string;
  /** Arguments of `ironkeel client` that add one to a counter and print its new value. */
  readonly increment?: readonly string[];
  /** For a system without a counter: arguments of `ironkeel client` that raise a number, and that print it. */
  readonly rising?: { readonly raise: readonly string[]; readonly read: readonly string[] };
  /** Arguments of `ironkeel client` that, followed by a number and a value, keep the first value and print it. */
  readonly writeOnce?: readonly string[];
  /** For a system without clients: a field of `ironkeel status` that grows while the cluster works. */
  readonly growingField?: string;
}

const rows: Readonly<Record<string, Row>> = {
  ironrsm: { settings: 'application: kv\n', increment: ['incr', 'n'] },
  wormpaxos: { settings: 'application: kv\n', increment: ['incr', 'n'] },
  ironkv: { increment: ['incr', 'n'] },
  'ironkv-replicated': { group: 'g1', increment: ['incr', 'n'] },
  raft: { settings: 'application: kv\n', increment: ['incr', 'n'] },
  vard: { register: 'n' },
  lock: { settings: 'parameters: { holdMs: 20 }\n', growingField: 'epoch' },
  'primary-backup': { increment: ['increment'] },
  wormspace: { writeOnce: ['alloc'] },
  wormlog: {
    settings: 'parameters: { retryMs: 1s, takeoverMs: 3s, registerResendMs: 1s, segmentLength: 8 }\n',
    rising: { raise: ['append', 'x'], read: ['tail'] },
  },
  wormtx: {
    settings: 'parameters: { voteTimeoutMs: 8s, registerResendMs: 1s }\n',
    rising: { raise: ['deposit', 'a/x', '1'], read: ['balance', 'a/x'] },
  },
};

const patienceMs = 60_000;

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

interface Cluster {
  readonly config: string;
  readonly ids: readonly string[];
}

/** A configuration with three nodes, or with the nearest number that the system accepts. */
const configure = async (system: string, { settings = '', group }: Row): Promise<Cluster> => {
  const refusals: string[] = [];
  for (const count of [3, 2, 4, 5, 1]) {
    const config = await bench.cluster(count, `system: ${system}\n${settings}`);
    if (group !== undefined)
      writeFileSync(config, readFileSync(config, 'utf8').replaceAll('{ id:', `{ group: ${group}, id:`));
    const { code, stderr } = await bench.run('config', 'check', config);
    if (code === 0) return { config, ids: [...'abcde'].slice(0, count) };
    refusals.push(stderr);
  }
  throw new Error(`${system} accepts no configuration. Add its settings to the rows of this file.\n${refusals[0]}`);
};

const serve = async ({ config, ids }: Cluster, ...flags: readonly string[]): Promise<readonly Running[]> => {
  const nodes = ids.map((id) => {
    const directories = ['--data-dir', join(bench.folder, id), '--trace-dir', bench.folder];
    return bench.start('serve', '--config', config, '--node', id, ...directories, ...flags);
  });
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  return nodes;
};

/** Runs a command against the cluster, expects it to succeed, and returns its JSON. */
const ask = async ({ config }: Cluster, ...words: readonly string[]): Promise<Record<string, unknown>> => {
  const ended = await bench.run(...words, '--config', config, '--timeout', String(patienceMs), '--json');
  expect({ words, ...ended }).toMatchObject({ code: 0 });
  return lastJson(ended.stdout);
};

/** The largest value of a status field over all nodes. */
const largest = async (cluster: Cluster, field: string): Promise<number> => {
  const nodes = (await ask(cluster, 'status')).rows as readonly Record<string, unknown>[];
  return Math.max(...nodes.map((node) => Number(node[field])));
};

/** Expects the cluster to go on from the value that it had reached, and returns the new value. */
const advance = async (
  cluster: Cluster,
  { increment, register, rising, growingField, writeOnce }: Row,
  reached: number,
): Promise<number> => {
  expect(await ask(cluster, 'status')).toMatchObject({ answered: cluster.ids.length });
  if (register !== undefined) {
    expect(Number((await ask(cluster, 'client', 'get', register)).value)).toBe(reached);
    await ask(cluster, 'client', 'put', register, String(reached + 1));
    return reached + 1;
  }
  if (increment !== undefined) {
    for (const next of [1, 2]) expect((await ask(cluster, 'client', ...increment)).value).toBe(reached + next);
    return reached + 2;
  }
  if (rising !== undefined) {
    const read = async (): Promise<number> => Number((await ask(cluster, 'client', ...rising.read)).value);
    const before = await read();
    expect(before).toBeGreaterThanOrEqual(reached);
    // A transaction may abort on a busy machine.
    while ((await read()) === before) await ask(cluster, 'client', ...rising.raise);
    return before + 1;
  }
  if (writeOnce !== undefined) {
    for (let place = 0; place <= reached; place++)
      expect((await ask(cluster, 'client', ...writeOnce, String(place), `v${reached}`)).value).toBe(`v${place}`);
    return reached + 1;
  }
  const refused = await bench.run('client', '--config', cluster.config, 'anything');
  expect(refused.stderr, 'a system with clients needs `increment` in its row').toContain('has no client operations');
  if (growingField === undefined) return reached;
  const first = await largest(cluster, growingField);
  expect(first).toBeGreaterThanOrEqual(reached);
  await expect.poll(() => largest(cluster, growingField), { timeout: patienceMs }).toBeGreaterThan(first + 3);
  return largest(cluster, growingField);
};

const stop = async (nodes: readonly Running[], signal: NodeJS.Signals): Promise<void> => {
  for (const { child } of nodes) child.kill(signal);
  await Promise.all(nodes.map(({ ended }) => ended));
};

/** A node's cluster ID and incarnation ID. A node that recovers from its data directory keeps both. */
const identityOf = ({ stderr }: Running): readonly unknown[] => {
  const ready = logLines(stderr).find(({ event }) => event === 'ready');
  expect(ready).toMatchObject({ birth: expect.any(Number), life: expect.any(Number) });
  return [ready?.birth, ready?.life];
};

it('has no row for a system that is not registered', () => {
  expect(systemNames()).toEqual(expect.arrayContaining(Object.keys(rows)));
});

it.each(systemNames())('%s serves, answers, recovers after a crash, and passes an audit', async (system) => {
  const row = rows[system] ?? {};
  const cluster = await configure(system, row);
  const journals = join(bench.folder, 'journals');

  const crashed = await serve(cluster, '--journal', journals);
  const reached = await advance(cluster, row, 0);
  await stop(crashed, 'SIGKILL');

  const recovered = await serve(cluster, '--journal', journals);
  await advance(cluster, row, reached);
  await stop(recovered, 'SIGTERM');
  expect(recovered.map(identityOf)).toEqual(crashed.map(identityOf));
  for (const { child, stderr } of recovered)
    expect([child.exitCode, logLines(stderr).at(-1)]).toMatchObject([0, { event: 'stopped', violations: 0 }]);

  const { code, stdout } = await bench.run('audit', journals, '--json');
  const audit = lastJson(stdout);
  expect({ code, ...audit }).toMatchObject({ code: 0, violations: 0, notKnown: [], stepsChecked: audit.steps });
  expect(audit.steps).toBeGreaterThan(0);
  expect(audit.rows).toHaveLength(crashed.length + recovered.length);
  // The clients of WormLog are libraries, which take the steps of its spec and write no journals.
  // The calls of a register run in the client's library, which has no journal.
  if (row.writeOnce === undefined && reached > 0 && system !== 'wormlog') expect(audit.specSteps).toBeGreaterThan(0);
});
