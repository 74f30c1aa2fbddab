/**
 * What an earlier build left on disk and sent, which this build must read: then nodes of both can run in one cluster,
 * and each can be replaced. Where a test here fails, a format has changed: read the old one too, or give it another
 * version, and write `earlier` anew (docs/guides/upgrade.md).
 */
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { birthCodec } from '../../src/birth/messages.js';
import type { Codec } from '../../src/network/codec/codec.js';
import { clusterIdOf, readFrame } from '../../src/network/frame.js';
import { toPlain } from '../../src/protocol/values/plain.js';
import { E } from '../../src/spec/prelude.js';
import { kvCodec } from '../../systems/ironkv/shared/messages.js';
import { rsmCodec } from '../../systems/ironrsm/shared/messages.js';
import { Bench } from '../cli/command-line.js';

const earlier = fileURLToPath(new URL('./earlier/', import.meta.url));

interface Sent {
  readonly system: 'birth' | 'ironrsm' | 'ironkv';
  readonly datagram: string;
  readonly message: { readonly tag: string };
}

const sent = JSON.parse(readFileSync(join(earlier, 'datagrams.json'), 'utf8')) as readonly Sent[];
const codecs: Readonly<Record<Sent['system'], Codec<unknown>>> = {
  birth: birthCodec as Codec<unknown>,
  ironrsm: rsmCodec as Codec<unknown>,
  ironkv: kvCodec as Codec<unknown>,
};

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

describe('datagrams of an earlier build', () => {
  it.each(['birth', 'ironrsm', 'ironkv'] as const)('of %s say to this one what they said, byte by byte', (system) => {
    const ofSystem = sent.filter((row) => row.system === system);
    expect(ofSystem.length).toBeGreaterThan(5);
    for (const { datagram, message } of ofSystem) {
      const frame = readFrame(Buffer.from(datagram, 'base64'), clusterIdOf(system), 1);
      if (E.isLeft(frame) || frame.right.tag !== 'bundle') throw new Error(`${message.tag}: ${JSON.stringify(frame)}`);
      const [bytes = new Uint8Array()] = frame.right.messages;
      const read = codecs[system].decode(new Uint8Array(bytes));
      if (E.isLeft(read)) throw new Error(`${message.tag}: ${JSON.stringify(read)}`);
      expect(JSON.parse(JSON.stringify(toPlain(read.right)))).toEqual(message);
      expect(Buffer.from(codecs[system].encode(read.right)).equals(bytes)).toBe(true);
    }
  });
});

describe('the folder of a node of an earlier build', () => {
  it.each([
    ['ironrsm', 'stopped'],
    ['ironrsm', 'killed'],
    ['ironkv', 'stopped'],
    ['ironkv', 'killed'],
  ])('of %s that was %s holds what clients were told', { timeout: 60_000 }, async (system, end) => {
    const snapshot = join(bench.folder, 'a.snapshot');
    const saved = await bench.run('snapshot', 'save', '--data-dir', folderOf(`${system}-${end}`), snapshot);
    expect([saved.code, saved.stderr]).toEqual([0, '']);
    const [port] = await bench.ports(1);
    const application = system === 'ironrsm' ? 'application: kv\n' : '';
    const nodes = `nodes:\n  - { id: a, address: "127.0.0.1:${port}" }\n`;
    const config = bench.file('new.yaml', `cluster: new\nsystem: ${system}\n${application}${nodes}`);
    const data = ['--data-dir', join(bench.folder, 'new')];
    const restored = await bench.run('snapshot', 'restore', '--config', config, '--node', 'a', ...data, snapshot);
    expect([restored.code, restored.stderr]).toEqual([0, '']);
    const node = bench.start('serve', '--config', config, '--node', 'a', ...data, '--trace-dir', bench.folder);
    await node.printed('"event":"ready"');
    const client = ['client', '--config', config, '--timeout', '30000'];
    expect((await bench.run(...client, 'get', 'greeting')).stdout).toBe('hello\n');
    expect((await bench.run(...client, 'incr', 'count')).stdout).toBe('3\n');
  });
});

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

describe('a folder of another version', () => {
  it.each([
    [
      'node.json',
      'stopped',
      /node\.json is of version 9, and this build reads version 3: start the build that wrote it/,
    ],
    ['state', 'stopped', /state\.1\.2 is of version 9, and this build reads version 1: start the build that wrote it/],
    [
      'state.1',
      'stopped',
      /state\.1\.2 has another form than this build's, of the same version \(executor\.machine\.membership\.limits\): start/,
    ],
    ['journal', 'killed', /\.journal: it is of version 9, and only versions 3 to 6 can be read/],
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
    expect(stderr).toMatch(/^ironkeel: The node "a" cannot start: [^\n]*node\.json is of version 9, [^\n]*\.\n$/);
    expect(code).toBe(2);
    expect(contentsOf(folder)).toEqual(before);
  });
});
