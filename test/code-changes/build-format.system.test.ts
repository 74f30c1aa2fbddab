/** Builds as releases 0.5.0 to 0.9.0 stored them. Never edit a fixture. */

import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import {
  buildPath,
  readBuild,
  readOpenBuild,
  storedBuilds,
  version,
} from '../../src/operations/builds/old-logs/build-files.js';
import { loadCopy } from '../../src/operations/builds/old-logs/stored-copy.js';
import { textDigest } from '../../src/operations/builds/tokens.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { configured, replayed, scratch } from './recorded.js';

afterAll(() => forgetUserCode());

const fixture = (of: number, name = 'service'): string =>
  fileURLToPath(new URL(`./version-${of}/${name}`, import.meta.url));
const idOf = (of: number): number => storedBuilds(fixture(of))[0];
const jsonIn = (directory: string, id: number) => JSON.parse(readFileSync(buildPath(directory, id), 'utf8'));

const fromSources = () => {
  const { modules } = jsonIn(fixture(1), idOf(1)).build;
  const files = modules.map(({ name, source }, i) => [i < 2 ? name : `node_modules/step/${name}`, source]);
  return configured(Object.fromEntries(files), 'sum.ts');
};

it.each([1, 2])('a stored build of format version %i still runs', async (of) => {
  const { surroundings } = (await fromSources()).origin;
  const { exported, enclosure } = (await loadCopy(readBuild(fixture(of), idOf(of)).right, { surroundings })).right;
  expect(enclosure.around(() => exported.apply(5, { tag: 'add' }))).toEqual([7, 'ok']);
});

it('the same source files still give the same IDs and a later format is refused', async () => {
  const { id, origin } = await fromSources();
  expect([origin.former.id, id]).toEqual([idOf(1), idOf(version)]);
  expect(readOpenBuild(fixture(version, 'open'), id).right.text).toBe(textDigest(origin.source));
  const directory = scratch();
  const stored = jsonIn(fixture(version), id);
  writeFileSync(buildPath(directory, id), JSON.stringify({ ...stored, version: version + 1 }));
  expect(readBuild(directory, id).left).toContain(`format version ${version + 1}`);
});

describe('a recording', () => {
  /** The files that it names are gone, and the variables have other values. */
  const replay = async (settings = {}) => {
    const directory = fixture(2, 'recorded');
    const build = readBuild(directory, storedBuilds(directory)[0]).right;
    const { surroundings } = (await fromSources()).origin;
    const env = { FEE_RATE: '7', FEE_LIMIT: '1', etc: 'next' };
    return replayed({ ...build, recording: { ...build.recording, settings } }, surroundings, env);
  };

  it('gives the build its files, modules and variables, and lets nothing outlive a request', async () => {
    const expected = {
      ...{ loadedFile: 'A', awaitedFile: 'A', file: 'A', 'computedFile b': '7', absentFile: 'false' },
      ...{ directory: 'true', size: '1,true', json: '7', imported: '3', 'required b': '3', locale: 'Januar' },
      ...{ loadedVariable: '19', variable: '19', prefixed: '19', absentVariable: 'undefined', global: '2' },
      later: 'done',
    };
    const copy = await replay();
    expect(Object.fromEntries(Object.keys(expected).map((line) => [line, copy.ask(line)]))).toEqual(expected);
    await sleep(10);
    expect([copy.inputs.fault, globalThis.shopSettings]).toEqual([undefined, undefined]);
  });

  it.each([
    ['otherFile', /asks for exists \/etc/],
    ['otherModule', /requires etc/],
    ['otherVariable', /variable etc .which has changed/],
    ['program', /uses child_process.execSync/],
  ])('that lacks %s is a fault, even if the code catches the error', async (name, fault) => {
    const copy = await replay();
    copy.ask(`${name} etc`);
    expect(copy.inputs.fault).toMatch(fault);
  });

  it('from another time zone is refused', () =>
    expect(replay({ 'the time zone': 'Mars/Olympus' })).rejects.toThrow('it ran with the time zone Mars/Olympus'));
});
