/** A data directory of a version that this build does not know is refused, and stays as it is. */
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';

const earlier = fileURLToPath(new URL('./earlier/pre-release/', import.meta.url));

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** A copy of a node's folder, which belongs to the test. */
const folderOf = (name: string): string => {
  const copy = join(bench.folder, 'earlier');
  cpSync(join(earlier, name, 'data'), copy, { recursive: true });
  return copy;
};

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Gives a file of the folder what another build would write: a version that none has yet, or a field less. */
const ofAnotherBuild = {
  'node.json': (path: string): void => {
    const { digest: _, ...identity } = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
    const changed = { ...identity, version: 9 };
    writeFileSync(path, `${JSON.stringify({ ...changed, digest: sha256(JSON.stringify(changed)) })}\n`);
  },
  state: (path: string): void => {
    const lines = readFileSync(path, 'utf8').split('\n').slice(0, -2).join('\n');
    const changed = `${lines.replace('{"head":{', '{"head":{"version":9,')}\n`;
    writeFileSync(path, `${changed}${sha256(changed)}\n`);
  },
  'state.1': (path: string): void => {
    // As it was before limits could change, when nobody raised the version.
    const lines = readFileSync(path, 'utf8').split('\n').slice(0, -2).join('\n');
    const changed = `${lines.replace(/,"limits":\{"fields":\{.*?\}\}\}/, '')}\n`;
    expect(changed).not.toContain('"limits"');
    writeFileSync(path, `${changed}${sha256(changed)}\n`);
  },
  journal: (path: string): void => {
    const bytes = readFileSync(path);
    bytes.writeUInt16BE(9, 'IKJRNL'.length);
    writeFileSync(path, bytes);
  },
};

const contentsOf = (folder: string) =>
  readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'latin1')]);

describe('a data directory of another version', () => {
  it.each([
    [
      'node.json',
      'stopped',
      /node\.json has format version 9, and this build reads version 3: use the build that wrote it/,
    ],
    [
      'state',
      'stopped',
      /state\.1\.2 has format version 9, and this build reads version 1: use the build that wrote it/,
    ],
    [
      'state.1',
      'stopped',
      /state\.1\.2 has a different structure from this build's state, and versions\.earlier has no migration for it \(executor\.machine\.membership\.limits\): use/,
    ],
    ['journal', 'killed', /\.journal: it has format version 9, and this build reads versions 1 and 3 to 8/],
  ] as const)('(%s) is refused in one sentence, and stays as it is', async (what, end, sentence) => {
    const folder = folderOf(`ironrsm-${end}`);
    const name = readdirSync(folder).find((file) => file.includes(what)) as string;
    ofAnotherBuild[what](join(folder, name));
    const before = contentsOf(folder);
    const saved = await bench.run('snapshot', 'save', '--data-dir', folder, join(bench.folder, 'a.snapshot'));
    expect(saved.stderr).toMatch(sentence);
    expect([saved.code, saved.stderr.split('\n').length]).toEqual([2, 2]);
    expect(contentsOf(folder)).toEqual(before);
  });

  it('starts no node, and is not overwritten', async () => {
    const folder = folderOf('ironrsm-stopped');
    ofAnotherBuild['node.json'](join(folder, 'node.json'));
    const before = contentsOf(folder);
    const config = (await bench.cluster(1)).toString();
    const flags = ['--config', config, '--node', 'a', '--data-dir', folder, '--trace-dir', bench.folder];
    const { code, stderr } = await bench.run('serve', ...flags);
    expect(stderr).toMatch(/^ironkeel: The node "a" cannot start: [^\n]*node\.json has format version 9, [^\n]*\.\n$/);
    expect(code).toBe(2);
    expect(contentsOf(folder)).toEqual(before);
  });
});
