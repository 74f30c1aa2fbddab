/** When a replica whose state differed repairs itself, and which of its old files it keeps. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { systemDisk } from '../../src/host/disk.js';
import { ControlTable } from '../../src/node/bootstrap/control-table.js';
import { encodeIncarnations, incarnationsQuestion } from '../../src/node/bootstrap/incarnations-message.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { awaitRepair } from '../../src/node/repair-wait.js';
import { backoffLeftMs, emptyLaterSets } from '../../src/node/storage/diverged-sets.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const at = (id: string): EndPoint => endPoint(`10.0.0.${id.charCodeAt(0)}:1`);

/** How a peer differs from a running voter of a, b and c. */
interface PeerState {
  readonly birth?: number;
  readonly life?: number;
  readonly voters?: string;
  readonly stopsAtMs?: number;
}

/** The time at which c repairs itself; `undefined` if it still waits after two minutes. */
const repairsAtMs = (peers: Readonly<Record<string, PeerState>>, backoffMs = 0): number | undefined => {
  const time = new VirtualTime();
  const control = new ControlTable();
  const sendAside = (target: EndPoint, bytes: Uint8Array): void => {
    const peer = Object.entries(peers).find(([id]) => at(id) === target)?.[1];
    const { birth = 7, life = 0, voters = 'abc', stopsAtMs = Infinity } = peer ?? { stopsAtMs: 0 };
    if (time.nowMs >= stopsAtMs) return;
    const { question } = bootstrapCodec.decode(bytes).right;
    const condition = { tag: 'condition', question, birth, terms: new Uint8Array(16), missing: [], understudy: null };
    const own = { life, configuration: 1, voters: [...voters].map((id) => ({ address: at(id), life: 0 })) };
    const answer = question === incarnationsQuestion ? encodeIncarnations(own) : bootstrapCodec.encode(condition);
    time.after(1, () => control.receive(target, answer));
  };
  const timers = { nowMs: () => time.nowMs, at: (atMs: number, work: () => void) => cancelable(atMs, work) };
  const cancelable = (atMs: number, work: () => void): (() => void) => {
    let isCanceled = false;
    time.after(atMs - time.nowMs, () => isCanceled || work());
    return () => {
      isCanceled = true;
    };
  };
  let doneAtMs: number | undefined;
  const transport = { me: at('c'), sendAside };
  const contacts = [...'abc'].map(at);
  awaitRepair({ transport, control, timers, birth: 7, question: 1, contacts, backoffMs, onDelay: () => {} }, () => {
    doneAtMs = time.nowMs;
  });
  while (time.nextMs < 120_000) time.runNext();
  return doneAtMs;
};

it('repairs once a majority has run for three seconds, and not before the backoff is over', () => {
  expect([0, 60_000].map((backoffMs) => repairsAtMs({ a: {}, b: {} }, backoffMs))).toEqual([3200, 63_200]);
});

it('counts members that its configuration does not list', () => {
  expect(repairsAtMs({ a: { voters: 'acd' }, d: { voters: 'acd' } })).toBeDefined();
});

it.each([
  ['is down', { a: {} }],
  ['stops a moment later', { a: {}, b: { stopsAtMs: 2000 } }],
  ['has given up its own state', { a: {}, b: { life: 5 } }],
  ['has not entered the cluster', { a: {}, b: { birth: 0 } }],
  ['belongs to another cluster', { a: {}, b: { birth: 8 } }],
  ['was removed', { a: { voters: 'acd' }, b: { voters: 'acd' } }],
  ['makes only two of five', { a: { voters: 'abcde' }, b: { voters: 'abcde' } }],
])('keeps its files if the second peer %s', (_, peers) => {
  expect(repairsAtMs(peers)).toBeUndefined();
});

const noonMs = Date.parse('2030-05-06T12:00:00Z');
const setsAtNoon = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => `damaged-20300506T120000Z-${i}`);

it('doubles the backoff up to half an hour, and counts it from the last repair', () => {
  const seconds = (count: number, laterMs: number): number => backoffLeftMs(setsAtNoon(count), noonMs + laterMs) / 1000;
  expect([0, 1, 2, 3, 7, 2000].map((count) => seconds(count, 0))).toEqual([0, 30, 60, 120, 1800, 1800]);
  expect([10_000, 60_000, -1e9].map((laterMs) => seconds(2, laterMs))).toEqual([50, 0, 60]);
  expect(backoffLeftMs(['damaged-20300504T120000Z-0', 'damaged-by-hand', ...setsAtNoon(1)], noonMs)).toBe(30_000);
});

it('empties only the later sets of a replica that differed, and keeps their marks', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-diverged-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const sets = [
    ['damaged-20300101T000000Z-0', 'state', 'state'],
    ['damaged-20300201T000000Z-0', 'diverged state', 'diverged state'],
    ['damaged-20300301T000000Z-0', 'diverged state', 'diverged'],
    ['damaged-20300401T000000Z-0', 'state', 'state'],
    ['damaged-20300501T000000Z-0', 'diverged state', 'diverged'],
    ['damaged-20300601T000000Z-0.keep', 'diverged state', 'diverged state'],
  ];
  for (const [set, files] of sets) {
    mkdirSync(join(directory, set));
    for (const name of files.split(' ')) writeFileSync(join(directory, set, name), '');
  }
  emptyLaterSets(systemDisk, directory);
  for (const [set, , left] of sets) expect(readdirSync(join(directory, set)).toSorted().join(' '), set).toBe(left);
});
