/**
 * Somebody binds the port of a replica that ended, and speaks in its name: it knows the birth, the replica's life, all
 * public keys and every message there is, but no private key. It speaks from an address of its own, too.
 */

import { createSocket } from 'node:dgram';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { monotonicNowMs } from '../../src/host/real-time.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { type ClientKeys, keysOfClient } from '../../src/network/encryption/key-ring.js';
import { openTransport } from '../../src/network/transport.js';
import { wireName } from '../../src/network/wire-name.js';
import { bootstrapSchema } from '../../src/node/bootstrap/messages.js';
import { askStatus } from '../../src/replication/client/client.js';
import { protocolVersion } from '../../src/replication/shared/requests.js';
import { addressOf, type EndPoint, endPoint, portOf } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import {
  digestOf,
  encodeCommand,
  KvClient,
  kv,
  RsmClient,
  type RsmMessage,
  rsmCodec,
  rsmSchema,
} from '../../systems/ironrsm/index.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import { sessionsCodec } from '../../systems/ironrsm/shared/messages.js';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const balance = bytes('balance');
const samplesOfEach = 20;

/** So many of each kind. */
const samplesOf = async <M extends { readonly tag: string }>(arbitrary: fc.Arbitrary<M>, kinds: number) => {
  const byTag = new Map<string, M[]>();
  for (const message of await fc.sample(arbitrary, { numRuns: 3 * kinds * samplesOfEach, seed: 17 })) {
    const same = byTag.get(message.tag) ?? [];
    if (same.length < samplesOfEach) byTag.set(message.tag, [...same, message]);
  }
  expect([...byTag.values()].map(({ length }) => length)).toEqual(Array(kinds).fill(samplesOfEach));
  return [...byTag.values()].flat();
};

/** A state in which the balance is another, in two pieces; and a view that no other follows. */
const forged = (): readonly RsmMessage[] => {
  const { state } = kv.apply(
    kv.initial,
    encodeCommand({ tag: 'set', key: balance, value: bytes('999999'), when: 'always' }),
    0,
  );
  const sessions = sessionsCodec.encode({
    time: 0,
    uses: 0,
    nextSession: 5,
    sessions: [],
    done: [],
    first: 0,
    ended: [],
    membership: {
      ...{ configuration: 1, since: 0, awaited: null, former: [], limits: firstLimits(defaultParameters) },
      members: [{ address: endPoint('127.0.0.1:9'), key: '', life: 0 }],
    },
  });
  const [first, second] = [{ tag: 'sessions', offset: 0 } as const, { tag: 'app', after: null } as const];
  const piece = kv.piece(state, null, 100_000)?.bytes ?? new Uint8Array();
  const opn = 1_000_000;
  return [
    { tag: 'statePiece', opn, at: first, bytes: sessions, next: second, digest: digestOf(sessions) },
    { tag: 'statePiece', opn, at: second, bytes: piece, next: null, digest: digestOf(piece) },
    { tag: 'heartbeat', view: { seqno: 2 ** 53 - 1, proposer: 2 }, suspicious: true, opsComplete: 0 },
  ];
};

/** The cluster whose third replica ended, and what its log told of it. */
interface Place {
  readonly cluster: ProcessCluster;
  readonly me: EndPoint;
  readonly birth: number;
  readonly life: number;
}

const messages = [...forged(), ...(await samplesOf(arbitraryOf(rsmSchema), 30))].map((message) =>
  rsmCodec.encode(message),
);
const asides = (await samplesOf(arbitraryOf(bootstrapSchema), 5)).map((message) =>
  codecOf(bootstrapSchema).encode(message),
);

/** Says everything to the other replicas, from `bind`, as the life that ended. */
const speak = async ({ cluster, birth, life }: Place, bind: EndPoint | { address: string }, keys?: ClientKeys) => {
  const opened = await openTransport({
    ...{ bind, clusterName: wireName(cluster.name, 'ironrsm'), codec: rsmCodec, member: true },
    ...{ datagramBytesMax: 1200, inboxMessagesMax: 1000, messageIdBase: Date.now() * 16, nowMs: monotonicNowMs },
    keys: keys && keysOfClient(keys),
  });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const transport = opened.right;
  // Nodes drop the datagrams of another protocol version, so the impostor uses the current one.
  transport.enter({ configuration: protocolVersion, birth, lives: new Map([[transport.me, life]]) });
  for (const target of cluster.replicas.slice(0, 2)) {
    for (const message of messages) {
      transport.send(target, message);
      transport.flush();
    }
    for (const message of asides) transport.sendAside(target, message);
  }
  await new Promise((resolve) => setTimeout(resolve, 300));
  await transport.close();
};

/** Sends back, and on, what the others send to the one that ended. */
const repeat = async ({ cluster, me }: Place): Promise<number> => {
  const socket = createSocket('udp4');
  const targets = cluster.replicas.slice(0, 2);
  let repeated = 0;
  socket.on('message', (datagram) => {
    for (const target of targets) socket.send(datagram, portOf(target), addressOf(target));
    repeated++;
  });
  await new Promise<void>((resolve) => socket.bind(portOf(me), addressOf(me), resolve));
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  await new Promise<void>((resolve) => socket.close(() => resolve()));
  return repeated;
};

let cluster: ProcessCluster | undefined;
const folders: string[] = [];

afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
});

/** Three replicas with a balance of 100, of which the third ended. */
const started = async (keys: boolean): Promise<Place & { readonly store: () => Promise<KvClient> }> => {
  const options = { name: 'impostor', nodes: 3, application: 'kv', check: 'inline', durable: true, keys } as const;
  const traceDir = mkdtempSync(join(tmpdir(), 'ironkeel-impostor-'));
  folders.push(traceDir);
  // A slow machine must not end a view, so that only the impostor could.
  const parameters = { viewTimeoutMs: 600_000, viewTimeoutMsMax: 600_000 };
  const made = await ProcessCluster.start({ system: 'ironrsm', ...options, traceDir, parameters });
  cluster = made;
  const store = async (): Promise<KvClient> => {
    const client = await RsmClient.open({ cluster: made.name, replicas: made.replicas, keys: made.keys });
    if (E.isLeft(client)) throw new Error(client.left);
    onTestFinished(() => client.right.close());
    return new KvClient(client.right);
  };
  const third = made.nodes[2];
  if (third === undefined) throw new Error('there are three');
  expect(await (await store()).set(balance, bytes('100'))).toEqual(E.right(undefined));
  const ready = third.log().find(({ event }) => event === 'ready') as unknown as Place;
  await third.end('SIGTERM');
  return { cluster: made, me: third.address, birth: ready.birth, life: ready.life, store };
};

test('without keys, an impostor crashes replicas or changes their state', async () => {
  const place = await started(false);
  await speak(place, place.me);
  const [a, b] = place.cluster.nodes;
  const told = await (await place.store()).get(balance, { timeoutMs: 5_000 });
  expect([a?.gone, b?.gone, told]).not.toEqual([false, false, E.right(bytes('100'))]);
});

test('with keys, an impostor changes no state and crashes no node, and the real replica is back at once', async () => {
  const place = await started(true);
  const { me, store } = place;
  const { keys, nodes, name: of, replicas } = place.cluster;
  await speak(place, me);
  await speak(place, me, keys);
  await speak(place, { address: '127.0.0.1' });
  await speak(place, { address: '127.0.0.1' }, keys);
  expect(await repeat(place)).toBeGreaterThan(0);
  const victim = await store();
  expect(await victim.get(balance)).toEqual(E.right(bytes('100')));
  const third = nodes[2];
  if (third === undefined) throw new Error('there are three');
  await place.cluster.restart(third);
  expect(await victim.add(balance, 1)).toEqual(E.right(101));
  const statuses = await askStatus({ cluster: of, replicas, keys }, 5_000);
  expect(E.isRight(statuses) && statuses.right.map(({ status }) => status?.view.seqno)).toEqual([1, 1, 1]);
  cluster = undefined;
  const reports = await place.cluster.stop();
  expect(reports.map(({ exit, stats }) => [exit.code, stats?.violations])).toEqual(Array(4).fill([0, 0]));
});
