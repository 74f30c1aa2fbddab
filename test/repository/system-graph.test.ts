/** The declarations of which systems build on which are checked when the import rules load them. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

const { systemGraph } = createRequire(import.meta.url)('../../scripts/system-graph.cjs') as {
  readonly systemGraph: (root: string) => ReadonlyMap<string, readonly string[]>;
};

const graphOf = (declarations: Readonly<Record<string, string>>): ReadonlyMap<string, readonly string[]> => {
  const root = mkdtempSync(join(tmpdir(), 'ironkeel-graph-'));
  try {
    for (const system of ['a', 'b', 'c']) mkdirSync(join(root, 'systems', system), { recursive: true });
    for (const [system, text] of Object.entries(declarations))
      writeFileSync(join(root, 'systems', system, 'builds-on.json'), text);
    return systemGraph(root);
  } finally {
    rmSync(root, { recursive: true });
  }
};

describe('builds-on.json', () => {
  it('lists the systems that a system builds on', () => {
    expect([...graphOf({ a: '["b", "c"]', b: '["c"]' })]).toEqual([
      ['a', ['b', 'c']],
      ['b', ['c']],
    ]);
  });

  it.each([
    ['names an unknown system', { a: '["d"]' }, 'must be a list of directories in systems/: a, b, c'],
    ['is not a list', { a: '"b"' }, 'must be a list'],
    ['is not JSON', { a: 'b' }, 'cannot be read as JSON'],
    ['closes a cycle', { a: '["b"]', b: '["c"]', c: '["a"]' }, 'a -> b -> c -> a'],
  ])('is refused if it %s', (_, declarations, message) => {
    expect(() => graphOf(declarations)).toThrow(message);
  });
});
