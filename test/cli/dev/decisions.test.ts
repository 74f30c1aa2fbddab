/** The decisions of `ironkeel dev` that need no process. */
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { changedConfig } from '../../../src/cli/dev/config-text.js';
import { type DataShape, outlineOf, shapeChange } from '../../../src/cli/dev/data-shape.js';
import { Repeats } from '../../../src/cli/dev/repeats.js';
import { withProjectPaths } from '../../../src/cli/dev/snapshot.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';

describe('the shape of the data', () => {
  const shape = (state: unknown, rest: Partial<DataShape> = {}): DataShape => ({
    version: 1,
    states: [outlineOf(state)],
    labels: [],
    ...rest,
  });
  const stored = { count: 0, write: null, list: [{ at: 0 }], map: PersistentMap.empty() };

  it.each([
    ['another value', { count: 5 }, undefined],
    ['a value for a field that was null', { write: { key: '' } }, undefined],
    ['a shorter array', { list: [] }, undefined],
    ['a new field', { more: 0 }, 'now has the field more'],
    ['a removed field', { list: [{}] }, 'no longer has the field list[0].at'],
    ['another type', { map: {} }, 'map is now an object, but a PersistentMap'],
  ])('with %s', (_, edit, words) => {
    expect(shapeChange(shape(stored), shape({ ...stored, ...edit }))).toEqual(words && expect.stringContaining(words));
  });

  it('is left to the migration of a new protocol version', () => {
    expect(shapeChange(shape(stored), shape({}, { version: 2 }))).toBeUndefined();
  });

  it('may gain a label, but not lose one', () => {
    const one = shape(stored, { labels: ['P.a'] });
    const two = shape(stored, { labels: ['P.a', 'P.b'] });
    expect(shapeChange(one, two)).toBeUndefined();
    expect(shapeChange(two, one)).toContain('P.b is gone');
  });
});

describe('a line that replicas print', () => {
  it('is new once for each time that one node prints it', () => {
    const repeats = new Repeats();
    expect([...'abbacca'].map((node) => repeats.isNew(node, 'x', 0))).toEqual([
      true,
      false,
      true,
      false,
      false,
      false,
      true,
    ]);
  });

  it('is new again later, unless a node has been away', () => {
    const repeats = new Repeats();
    repeats.isNew('a', 'x', 0);
    expect(repeats.isNew('b', 'x', 10_000)).toBe(true);
    repeats.hold(20_000);
    expect(repeats.isNew('c', 'x', 21_000)).toBe(false);
  });
});

it('a changed configuration keeps its lines', () => {
  const text = `# Two nodes
bootstrap: false
application: ./developer.ts#api
nodes:
  - { id: a.ts, address: 127.0.0.1:7001 }
  - address: "[::1]:9" # last
`;
  const directory = fileURLToPath(new URL('.', import.meta.url));
  expect(
    changedConfig(text, { directory, pathFor: (path) => path.replace(directory, '/x/'), firstPort: 80 }),
  ).toBe(`# Two nodes
bootstrap: true
application: "/x/developer.ts#api"
nodes:
  - { id: a.ts, address: "127.0.0.1:80" }
  - address: "[::1]:81" # last
`);
});

it("messages name the project's files, and not their snapshots", () => {
  const text = `file:///t/dev-1/12/my%20app/a.ts?apart=host:3:4, /t/dev-1/2${process.cwd()}/b.ts, ../../t/dev-1/3/c.tla:5`;
  expect(withProjectPaths(text, '/t/dev-1')).toBe('/my app/a.ts:3:4, b.ts, /c.tla:5');
});
