/** What an open build shares with its next version, and with the program around it. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { BuildGuard } from '../../src/operations/builds/guard/build-guard.js';
import { LoadedCode } from '../../src/operations/builds/guard/loaded-code.js';
import { sampledCode } from '../../src/operations/builds/guard/sampled-code.js';
import { editedModule, moduleDigests } from '../../src/operations/builds/tokens.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { applicationApart } from '../../src/replication/applications.js';
import { asking, configured, scratch, unpack } from './recorded.js';

afterAll(() => forgetUserCode());

const buildOf = (files: Record<string, string>) => ({
  exported: 'default',
  modules: Object.entries(files).map(([path, source]) => ({
    name: path.replace(/.*\//, ''),
    path: `/app/${path}`,
    format: 'module' as const,
    source,
    imports: source.includes('ironkeel') ? { ironkeel: 'ironkeel' } : {},
  })),
});

const declaring = (...steps: number[]): string =>
  `import { service } from 'ironkeel'; ${steps.map((step) => `service({ step: ${step} });`).join(' ')}`;

const first = {
  'main.mjs': "export { default } from './v1.mjs';",
  'v1.mjs': declaring(1),
  'prices.mjs': "import { S } from 'ironkeel'; export const percent = 10;",
  'node_modules/tax/index.js': 'export default 19;',
};

it.each([
  ['a new entry', {}, undefined],
  ['a comment', { 'prices.mjs': `/* Prices. */ ${first['prices.mjs']}` }, undefined],
  ['a version beside the first', { 'v1.mjs': declaring(1, 2) }, undefined],
  ['an edited helper', { 'prices.mjs': first['prices.mjs'].replace('10', '25') }, 'prices.mjs'],
  ['an edited first version', { 'v1.mjs': declaring(7) }, 'v1.mjs'],
  ['an updated package', { 'node_modules/tax/index.js': 'export default 7;' }, 'node_modules/tax/index.js'],
])('a new version of an open build with %s', (_, changes, expected) => {
  const next = buildOf({ ...first, 'main.mjs': declaring(2), ...changes });
  expect(editedModule(moduleDigests(buildOf(first)), next, false)).toBe(expected);
});

it('modules may go only with a retired version', () => {
  const edited = (hasRetired: boolean) =>
    editedModule(moduleDigests(buildOf(first)), buildOf({ 'main.mjs': declaring(2, 3) }), hasRetired);
  expect([edited(false), edited(true)]).toEqual(['v1.mjs', undefined]);
});

it.each([true, false])('samples of release 0.4.0 are inconclusive if a library is shared: %s', async (isShared) => {
  const directory = scratch();
  const file = join(directory, 'service.mjs');
  unpack(directory, {
    'node_modules/days/index.js': "'use strict'; module.exports = {};",
    'service.mjs': asking("import days from 'days';", 'days.quarter'),
  });
  if (isShared) createRequire(file)('days').quarter = 3;
  const machine = (await applicationApart(file, 'judge')).right;
  const code = { machineOf: () => machine };
  const loaded = new LoadedCode(code, undefined, (await sampledCode(code, undefined, file)).right);
  expect(loaded.maySampleDifferently({ requests: {}, messages: {}, fingerprints: {} })).toBe(isShared);
});

it.each([
  [5, undefined],
  [6, expect.stringContaining('has another result')],
])(
  'samples show only real differences after one was aborted while a library set its rate to %i',
  async (rate, words) => {
    const loadedWith = async (loadMs: number, value: number) => {
      const directory = scratch();
      const file = join(directory, 'service.mjs');
      unpack(directory, {
        'rates.mjs': `let rate;
        export const lazy = () => {
          if (rate !== undefined) return rate;
          rate = 0;
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${loadMs});
          return (rate = ${value});
        };`,
        'service.mjs': asking("import { lazy } from './rates.mjs';", 'lazy()'),
      });
      const machine = (await applicationApart(file, 'judge')).right;
      const code = { machineOf: () => machine };
      return new LoadedCode(code, undefined, (await sampledCode(code, undefined, file)).right);
    };
    const peer = (await loadedWith(0, 5)).record([]);
    const slow = await loadedWith(500, rate);
    const own = slow.record([]);
    expect([slow.disagreement(peer, own), slow.changeFrom(peer, 1)?.words]).toEqual([words, words]);
    // The slow node's own samples must show a later edit too.
    const later = await loadedWith(0, 5);
    expect(later.changeFrom(own, 1)?.words).toEqual(words);
    const emptied = { initial: null, sets: own.fingerprints[1].sets.map(({ names }) => ({ names, sequences: [] })) };
    expect(slow.changeFrom(later.record([{ ...own, fingerprints: { 1: emptied } }]), 1)?.words).toEqual(words);
  },
);

it('a build is open if only its second copy reads a file outside the recording', async () => {
  const { code, origin } = await configured({
    'rates.mjs': `import { readFileSync } from 'node:fs';
      let calls = 0;
      export const lazy = () => {
        if (calls++ > 0) return 0;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
        try {
          readFileSync(['', 'absent', 'rate'].join('/'));
        } catch {}
        return 0;
      };`,
    'service.mjs': asking("import { lazy } from './rates.mjs';", 'lazy()'),
  });
  const warnings: string[] = [];
  const guard = new BuildGuard(code, origin, scratch(), (warning) => warnings.push(warning));
  await guard.record(undefined, (sampled) => new LoadedCode({}, undefined, sampled));
  expect(warnings).toEqual([expect.stringMatching(/absent.* in a request/)]);
});
