import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { loadSystem, systemNames } from '../src/cli/systems/systems.js';
import { choicesOf, type ParameterTable } from '../src/spec/constants.js';
import { E } from '../src/spec/prelude.js';
import { parseConfig } from '../src/system/cluster-file/cluster-file.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const document = readFileSync(`${root}docs/configuration.md`, 'utf8');

const systems = (await Promise.all(systemNames().map((name) => loadSystem(name)))).filter(
  (system) => system !== undefined,
);

/** Whether the file describes a cluster that its system accepts. */
const accepted = (text: string): boolean => {
  const parsed = parseConfig(text, 'file', systems);
  if (E.isLeft(parsed)) throw new Error(parsed.left.join('\n'));
  const system = systems.find((s) => s.name === parsed.right.system);
  return system !== undefined && E.isRight(system.check(parsed.right));
};

/** The rows of the document's tables of parameters, as `name default min max`. */
const parameters = document.slice(0, document.indexOf('## Network'));
const rows = [...parameters.matchAll(/^\| `(\w+)` \| (\w+) \| (\w+) \| (\w+) \|/gm)].map((m) =>
  m.slice(1, 5).join(' '),
);

const expected = (table: ParameterTable): readonly string[] =>
  Object.entries(table).map(([name, parameter]) =>
    [name, ...[0, 1, 2].map((at) => choicesOf(parameter)?.[parameter[at]] ?? parameter[at])].join(' '),
  );

describe('docs/configuration.md', () => {
  it('shows a file that is accepted, as are those under examples', () => {
    const [, block = ''] = /```yaml\n([\s\S]*?)```/.exec(document) ?? [];
    expect(accepted(block)).toBe(true);
    for (const name of [
      'three-replicas',
      'four-replicas',
      'restored',
      'lock-ring',
      'sharded-store',
      'replicated-store',
      'pair',
    ]) {
      expect(accepted(readFileSync(`${root}examples/${name}.yaml`, 'utf8'))).toBe(true);
    }
  });

  it('has the defaults and ranges of every parameter in its tables', () => {
    const named = [...document.matchAll(/^## Parameters of ([\w-]+)$/gm)].map(([, name]) => name);
    expect(named).toEqual(['ironrsm', 'ironkv']);
    const tables = named.map((name) => systems.find((system) => system.name === name)?.parameters ?? {});
    expect(rows).toEqual(tables.flatMap(expected));
  });

  it('is held against the code: administrators are those of systems that take orders, and no nodes', () => {
    const text = readFileSync(`${root}examples/sharded-store.yaml`, 'utf8');
    expect(accepted(text.replace('7292', '7201'))).toBe(false);
    expect(() => accepted(text.replace('127.0.0.1:7292', 'localhost'))).toThrow('administrators');
    const ring = readFileSync(`${root}examples/lock-ring.yaml`, 'utf8');
    expect(() => accepted(`${ring}administrators: []\n`)).toThrow('unknown key "administrators"');
  });

  it('is held against the code: parameters that do not go together are refused', () => {
    const text = readFileSync(`${root}examples/three-replicas.yaml`, 'utf8');
    for (const wrong of [
      'viewTimeoutMs: 20000',
      'heartbeatPeriodMs: 400',
      'pipelineMax: 1000\n  logLengthMax: 1000',
      'retransmitPeriodMs: 2000',
    ]) {
      expect(accepted(`${text}parameters:\n  ${wrong}\n`)).toBe(false);
    }
  });
});
