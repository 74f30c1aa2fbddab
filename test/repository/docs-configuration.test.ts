import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parameterDescription } from '../../src/cli/output/parameter-descriptions.js';
import { loadSystem, systemNames } from '../../src/cluster/registry/systems.js';
import { parseConfig } from '../../src/operations/config/cluster-file.js';
import { choicesOf, isRolledOut, servedDefaultOf } from '../../src/spec/constants.js';
import { E } from '../../src/spec/prelude.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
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

const parameterTableOf = (system: string): string =>
  Object.entries(systems.find(({ name }) => name === system)?.parameters ?? {}).reduce((text, [name, parameter]) => {
    const [value, min, max, meaning, whose] = parameter;
    const served = servedDefaultOf(parameter) ?? value;
    const choices = choicesOf(parameter);
    const scope = whose === 'own' && !isRolledOut(parameter) ? 'node' : 'cluster';
    return `${text}| \`${name}\` | ${choices?.[value] ?? served} | ${choices?.join(', ') ?? `${min}–${max}`} | ${scope} | ${parameterDescription(meaning)} |\n`;
  }, '| Name | Default | Range | Scope | Meaning |\n|---|---|---|---|---|\n');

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

  it('has the current parameter table (regenerate it with -u)', async () => {
    const tables = /(?<=^## Parameters of ([\w-]+)\n\n)(?:\|.*\n)+/gm;
    expect([...document.matchAll(tables)].map(([, name]) => name)).toEqual(['ironrsm']);
    const generated = document.replace(tables, (_, name: string) => parameterTableOf(name));
    await expect(generated).toMatchFileSnapshot(`${root}docs/configuration.md`);
  });

  it('matches the code: administrators need a system with admin commands, and must not be nodes', () => {
    const text = readFileSync(`${root}examples/sharded-store.yaml`, 'utf8');
    expect(accepted(text.replace('7292', '7201'))).toBe(false);
    expect(() => accepted(text.replace('127.0.0.1:7292', 'localhost'))).toThrow('administrators');
    const ring = readFileSync(`${root}examples/lock-ring.yaml`, 'utf8');
    expect(() => accepted(`${ring}administrators: []\n`)).toThrow('unknown key "administrators"');
  });

  it('matches the code: incompatible parameters are refused', () => {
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
