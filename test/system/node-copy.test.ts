/** The copy of a running node's files, over a channel in memory. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Readers } from '../../src/operations/admin/reports/report-server.js';
import {
  type CopyMessage,
  copyMessageIn,
  encodeCopyMessage,
  paddingBytes,
} from '../../src/operations/backup/copy-messages.js';
import { CopyServer } from '../../src/operations/backup/copy-server.js';
import { NodeCopy } from '../../src/operations/backup/node-copy.js';
import { endPoint } from '../../src/spec/endpoint.js';

const connected = (client: string, isLost: (count: number) => boolean) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-copy-'));
  let count = 0;
  const sendAside = (_: unknown, bytes: Uint8Array): void => {
    if (!isLost(++count)) copy.receive(bytes);
  };
  const server = new CopyServer({ sendAside, keyHeardFrom: () => undefined }, () => ({ nodes: [] }), directory);
  const copy = new NodeCopy((bytes) => server.receive(endPoint(client), bytes), 600);
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  return { copy, directory };
};

it('has the files as they were at its start, although the node changes them and pages are lost', async () => {
  const { copy, directory } = connected('127.0.0.1:9', (count) => count === 1 || count === 100);
  const files = { 'a.1.000001.journal': randomBytes(3000), 'state.1.1': randomBytes(400_001) };
  for (const [name, bytes] of Object.entries({ ...files, 'a.key': 'secret' }))
    writeFileSync(join(directory, name), bytes);
  expect(await copy.open()).toBeUndefined();
  rmSync(join(directory, 'state.1.1'));
  writeFileSync(join(directory, 'a.1.000001.journal'), randomBytes(5000));
  const target = join(directory, 'copy');
  expect(await copy.download(target)).toMatchObject({ _tag: 'Right' });
  expect(readdirSync(target).sort()).toEqual(Object.keys(files));
  for (const [name, bytes] of Object.entries(files)) expect(readFileSync(join(target, name)).equals(bytes)).toBe(true);
});

it('repeats its request while the node is busy with its WAL', async () => {
  const { directory } = connected('127.0.0.1:9', () => false);
  let asked = 0;
  const transport = {
    sendAside: (_: unknown, bytes: Uint8Array) => copy.receive(bytes),
    keyHeardFrom: () => undefined,
  };
  const server = new CopyServer(transport, () => ({ nodes: [] }), directory, {
    isBusy: () => asked++ === 0,
    log: () => Buffer.from('log'),
    pause: () => () => true,
  });
  onTestFinished(() => server.close());
  const copy = new NodeCopy((bytes) => server.receive(endPoint('127.0.0.1:9'), bytes), 60_000, 'openLog');
  expect([await copy.open(), asked]).toEqual([undefined, 2]);
  await copy.download(join(directory, 'copy'));
  expect(readFileSync(join(directory, 'copy', 'log.snapshot'), 'utf8')).toBe('log');
});

it('fails if the node stops halfway', async () => {
  const { copy, directory } = connected('127.0.0.1:9', (count) => count > 20);
  writeFileSync(join(directory, 'state.1.1'), randomBytes(100_000));
  await copy.open();
  expect(await copy.download(join(directory, 'copy'))).toMatchObject({ left: { isSilent: true } });
});

it('answers a burst of reads over many turns, so that the node keeps voting, and queues only so many', async () => {
  const { directory } = connected('127.0.0.1:9', () => false);
  const answers: (CopyMessage | undefined)[] = [];
  const sendAside = (_: unknown, bytes: Uint8Array): void => void answers.push(copyMessageIn(bytes));
  const server = new CopyServer({ sendAside, keyHeardFrom: () => undefined }, () => ({ nodes: [] }), directory);
  onTestFinished(() => server.close());
  const ask = (message: CopyMessage): boolean => server.receive(endPoint('127.0.0.1:9'), encodeCopyMessage(message));
  ask({ tag: 'open', nonce: 1, padding: new Uint8Array(paddingBytes) });
  const { token } = answers.pop() as Extract<CopyMessage, { tag: 'opened' }>;
  for (let i = 0; i < 1000; i++) ask({ tag: 'read', token, file: 0, chunk: 0 });
  expect(answers).toHaveLength(4);
  for (let turn = 0; turn < 300; turn++) await new Promise(setImmediate);
  expect(answers).toHaveLength(260);
});

it('is refused to a machine that the configuration does not list', async () => {
  expect((await connected('192.0.2.1:9', () => false).copy.open())?.why).toContain('"administrators"');
});

it("opens the origin only for a member's key or a listed machine, and a member's key opens no backup", () => {
  const { directory } = connected('127.0.0.1:9', () => false);
  const source = endPoint('192.0.2.1:9');
  const administrators = { keys: new Set<string>(), from: new Set<typeof source>() };
  const keys = { members: new Map([[source, 'member']]), administrators } as unknown as NonNullable<Readers['keys']>;
  const answerTo = (tag: 'open' | 'openOrigin', readers: Partial<Readers>, key?: string): string | undefined => {
    let answer: string | undefined;
    const sendAside = (_: unknown, bytes: Uint8Array): void => {
      answer = copyMessageIn(bytes)?.tag;
    };
    const server = new CopyServer({ sendAside, keyHeardFrom: () => key }, () => ({ nodes: [], ...readers }), directory);
    server.receive(source, encodeCopyMessage({ tag, nonce: 1, padding: new Uint8Array(paddingBytes) }));
    server.close();
    return answer;
  };
  expect(answerTo('openOrigin', { keys }, 'member')).toBe('opened');
  expect(answerTo('openOrigin', { keys }, 'client')).toBeUndefined();
  expect(answerTo('open', { keys }, 'member')).toBe('refused');
  expect(answerTo('openOrigin', { members: () => [source] })).toBe('opened');
  expect(answerTo('openOrigin', {})).toBeUndefined();
});

it('keeps the encoding of the messages about an origin, which different releases exchange', () => {
  const bytes = Uint8Array.of(7);
  const messages: readonly CopyMessage[] = [
    { tag: 'askOrigin', nonce: 1, padding: bytes },
    { tag: 'origin', nonce: 1, snapshots: 'ab', settings: bytes, formerNames: ['old'] },
    { tag: 'openOrigin', nonce: 1, padding: bytes },
  ];
  expect(messages.map((message) => Buffer.from(encodeCopyMessage(message)).toString('hex'))).toEqual([
    '92c4066261636b7570930601c40107',
    '92c4066261636b7570950701c4026162c4010791c4036f6c64',
    '92c4066261636b7570930801c40107',
  ]);
});
