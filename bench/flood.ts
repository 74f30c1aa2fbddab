/**
 * Hostile datagrams against a cluster that has keys: random, mutated, replayed, reflected and forged ones, from the
 * address of a client that really spoke to it. Nothing may change, no node may end, and no more bytes may come back
 * than were sent. Run by `npm run bench -- flood --datagrams 10000000`; exits with 1 where something was wrong.
 *
 * Attackers on the same cores take half of them, wherever they send to. With `--apart` (Linux, `taskset`) they have the
 * last core to themselves, as if they were another machine, and the cluster and its clients the others, in peace too.
 * With `--ports 1000` each sends from so many ports and addresses, which are more than a node mutes. With `--hellos`
 * they send only what begins a handshake, which a node cannot tell from a new client.
 */

import { execFileSync } from 'node:child_process';
import dgram from 'node:dgram';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { cpus } from 'node:os';
import { basename } from 'node:path';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { monotonicNowMs } from '../src/host/real-time.js';
import { kindOf } from '../src/network/encryption/datagrams.js';
import { keysOfClient } from '../src/network/encryption/key-ring.js';
import { clusterIdOf, frameHeadOf, writeBundle } from '../src/network/frame.js';
import { openTransport } from '../src/network/transport.js';
import { wireName } from '../src/network/wire-name.js';
import { addressOf, type EndPoint, portOf } from '../src/spec/endpoint.js';
import { E } from '../src/spec/prelude.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import * as rsm from '../systems/ironrsm/index.js';
import { openClosedLoop } from './replication/closed-loop.js';

const clients = 64;
const attackers = 2;
/** Sent in one turn; then answers are counted. */
const burst = 200;

/** What the flags say. */
interface Manner {
  readonly datagrams: number;
  readonly ports: number;
  readonly apart: boolean;
  readonly hellos: boolean;
}

/** What an attacker knows, and what it does. */
interface Attack extends Manner {
  readonly port: number;
  readonly targets: readonly EndPoint[];
  readonly samples: readonly Uint8Array[];
  readonly seed: number;
}

interface Sums {
  readonly datagrams: number;
  readonly outBytes: number;
  readonly inBytes: number;
}

/** Marsaglia's xorshift: fast, and the same in every run. */
const randomFrom = (seed: number) => {
  let state = seed;
  return (below: number): number => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
};

const attack = async ({ port, targets, samples, datagrams, seed, ports, apart, hellos }: Attack): Promise<Sums> => {
  if (apart) execFileSync('taskset', ['-pc', `${cpus().length - 1}`, basename(readlinkSync('/proc/thread-self'))]);
  const random = randomFrom(seed);
  const lookup: dgram.SocketOptions['lookup'] = (address, _options, callback) => callback(null, address, 4);
  const sockets = Array.from({ length: ports }, () => dgram.createSocket({ type: 'udp4', lookup }));
  let inBytes = 0;
  let outBytes = 0;
  for (const [i, socket] of sockets.entries()) {
    socket.on('message', ({ length }) => {
      inBytes += length;
    });
    socket.on('error', () => undefined);
    const address = i === 0 ? '127.0.0.1' : `127.${seed}.${i >> 8}.${i & 255}`;
    await new Promise<void>((resolve) => socket.bind(i === 0 ? port : 0, address, resolve));
  }
  const places = targets.map((target) => [portOf(target), addressOf(target)] as const);
  const greetings = samples.filter((sample) => kindOf(sample) === 'hello');
  const one = (): Buffer => {
    if (hellos) return Buffer.from(greetings[random(greetings.length)] as Uint8Array);
    const kind = random(8);
    if (kind === 0) return Buffer.from(Array.from({ length: random(64) }, () => random(256)));
    const datagram = Buffer.from(samples[random(samples.length)] as Uint8Array);
    // As it was, or reflected to where it came from.
    if (kind < 4) return datagram;
    for (let flips = random(4); flips >= 0; flips--) datagram[random(datagram.length)] = random(256);
    // With a good head: it gets further.
    if (kind > 5) datagram.set((samples[random(samples.length)] as Uint8Array).subarray(0, 8));
    return datagram;
  };
  for (let sent = 0; sent < datagrams;) {
    for (let i = 0; i < burst && sent < datagrams; i++, sent++) {
      const datagram = one();
      const [to, address] = places[sent % places.length] as readonly [number, string];
      outBytes += datagram.length;
      sockets[random(ports)]?.send(datagram, to, address, () => undefined);
    }
    await turn();
  }
  await sleep(200);
  for (const socket of sockets) socket.close();
  return { datagrams, outBytes, inBytes };
};

/** Speaks to the cluster as a client, and keeps what travelled both ways; the port is free afterwards. */
const record = async (cluster: ProcessCluster): Promise<Pick<Attack, 'port' | 'samples'>> => {
  const samples: Uint8Array[] = [];
  const tapped = {
    createSocket: (options: dgram.SocketOptions) => {
      const socket = dgram.createSocket(options);
      const send = socket.send.bind(socket) as (...args: unknown[]) => void;
      socket.on('message', (datagram) => samples.push(Buffer.from(datagram)));
      Object.assign(socket, {
        send: (datagram: Buffer, ...rest: unknown[]) => {
          samples.push(Buffer.from(datagram));
          send(datagram, ...rest);
        },
      });
      return socket;
    },
  } as unknown as typeof dgram;
  const clusterName = wireName(cluster.name, 'ironrsm');
  const opened = await openTransport({
    ...{ bind: { address: '127.0.0.1' }, clusterName, codec: rsm.rsmCodec, datagramBytesMax: 1200, dgram: tapped },
    ...{ inboxMessagesMax: 1000, messageIdBase: Date.now() * 16, nowMs: monotonicNowMs },
    keys: cluster.keys && keysOfClient(cluster.keys),
  });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const transport = opened.right;
  for (let nonce = 0; nonce < 20; nonce++) {
    for (const replica of cluster.replicas) {
      transport.send(replica, rsm.rsmCodec.encode({ tag: 'statusRequest', nonce }));
      transport.send(replica, rsm.rsmCodec.encode({ tag: 'open', token: nonce, ordered: true, opener: '' }));
    }
    transport.flush();
    await sleep(20);
  }
  await transport.close();
  const view = { seqno: 2 ** 53 - 1, proposer: 2 };
  const heartbeat = rsm.rsmCodec.encode({ tag: 'heartbeat', view, suspicious: true, opsComplete: 0 });
  samples.push(writeBundle([heartbeat], 0, 1, heartbeat.length + 4, frameHeadOf(clusterIdOf(clusterName))));
  return { port: portOf(transport.me), samples };
};

const startAttack = (workerData: Attack): Promise<Sums> =>
  new Promise((resolve, reject) => {
    const worker = new Worker(new URL(import.meta.url), { workerData });
    worker.once('message', resolve);
    worker.once('error', reject);
  });

/** A thread that tells a port of its own and never reads there, which costs nobody but the sender anything. */
const deaf = `const socket = require('node:dgram').createSocket('udp4').bind(0, '127.0.0.1', () => {
  require('node:worker_threads').parentPort.postMessage(socket.address().port);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});`;

/** A new client every second, which needs keys and a session before its write is answered; how they fared. */
const comeDuring = async (time: Promise<unknown>, { name, replicas, keys }: ProcessCluster): Promise<string> => {
  const waitsMs: number[] = [];
  let came = 0;
  for (; await Promise.race([sleep(1000, true), time.then(() => false)]); came++) {
    const startMs = performance.now();
    const client = await rsm.RsmClient.open({ cluster: name, replicas, keys });
    if (E.isLeft(client)) throw new Error(client.left);
    if (E.isRight(await new rsm.KvClient(client.right).add(Buffer.from('new'), 1)))
      waitsMs.push(performance.now() - startMs);
    await client.right.close();
  }
  return `new clients: ${waitsMs.length} of ${came} answered, the slowest after ${Math.round(Math.max(0, ...waitsMs))} ms`;
};

const goodputWords = ({ before, after, busy, flooded }: Record<'before' | 'after' | 'busy' | 'flooded', number>) => {
  const part = (rate: number): string => `${Math.round(rate)} (${Math.round((200 * rate) / (before + after))} %)`;
  const calm = `${Math.round(before)} in peace before and ${Math.round(after)} after`;
  return `answers a second: ${calm}, ${part(busy)} beside a flood to elsewhere, ${part(flooded)} under the flood`;
};

const run = async (manner: Manner, seconds: number): Promise<boolean> => {
  const { datagrams, apart } = manner;
  if (apart) execFileSync('taskset', ['-apc', `0-${cpus().length - 2}`, `${process.pid}`]);
  const cluster = await ProcessCluster.start({
    system: 'ironrsm',
    ...{ name: 'flood', nodes: 3, application: 'kv', check: 'inline', keys: true },
  });
  const key = Buffer.from('n');
  const request = rsm.encodeCommand({ tag: 'increment', key, by: 1 });
  let answered = 0;
  const load = await openClosedLoop({
    ...{ cluster: cluster.name, replicas: cluster.replicas, keys: cluster.keys, clients, bundle: 1 },
    request: () => request,
    accept: () => true,
    onAnswered: () => answered++,
  });
  // Or peace would be measured while the runtime compiles, and the flood would seem to cost less.
  await comeDuring(sleep(4 * seconds * 1000), cluster);
  let givenUp = 0;
  let newcomers = '';
  const rateOver = async (during: Promise<unknown>): Promise<number> => {
    load.measure();
    // In peace too: they cost something, which is not the flood's doing.
    const coming = comeDuring(during, cluster);
    await during;
    const told = load.result();
    newcomers = await coming;
    givenUp += told.errors;
    return told.answered / told.seconds;
  };
  const known = await Promise.all(Array.from({ length: attackers }, () => record(cluster)));
  const floodTo = (targets: readonly EndPoint[], count: number): Promise<Sums[]> =>
    Promise.all(
      known.map((one, i) => startAttack({ ...manner, ...one, targets, datagrams: count / attackers, seed: 7 + i })),
    );
  const before = await rateOver(sleep(2 * seconds * 1000));
  // The machine has two things to do, and the cluster hears nothing of it.
  const aside = new Worker(deaf, { eval: true });
  const elsewhere = `127.0.0.1:${await once(aside, 'message')}` as EndPoint;
  const busy = await rateOver(floodTo([elsewhere], Math.min(datagrams, 1_000_000)));
  await aside.terminate();
  const startMs = performance.now();
  const flood = floodTo(cluster.replicas, datagrams);
  const ending = flood.then(() => (performance.now() - startMs) / 1000);
  const [flooded, sums, floodSeconds] = await Promise.all([rateOver(flood), flood, ending]);
  console.log(newcomers);
  // The machine's speed changes: peace is measured on both sides, here once quiet ports are out of use.
  await sleep(2 * seconds * 1000);
  const after = await rateOver(sleep(2 * seconds * 1000));
  await load.close();
  const client = await rsm.RsmClient.open({ cluster: cluster.name, replicas: cluster.replicas, keys: cluster.keys });
  if (E.isLeft(client)) throw new Error(client.left);
  const counted = await new rsm.KvClient(client.right).add(key, 0);
  await client.right.close();
  const ended = cluster.nodes.filter(({ gone }) => gone).length;
  const reports = await cluster.stop();
  const sum = (of: (sums: Sums) => number): number => sums.reduce((total, one) => total + of(one), 0);
  const [inBytes, outBytes] = [sum((s) => s.inBytes), sum((s) => s.outBytes)];
  const received = reports.reduce((total, { stats }) => total + (stats?.network.datagramsReceived ?? 0), 0);
  // Requests under way when the load ended may have been executed.
  const more = E.isRight(counted) ? counted.right - answered : Number.NaN;
  console.log(
    `${datagrams} hostile datagrams, ${Math.round(datagrams / floodSeconds)} a second; nodes took ${received}`,
  );
  console.log(
    `increments: ${answered} answered, ${more} more executed, of ${givenUp} given up and ${clients} under way at the end`,
  );
  console.log(`nodes ended: ${ended}; exit codes ${reports.map(({ exit }) => exit.code)}`);
  console.log(`bytes sent ${outBytes}, bytes that came back ${inBytes}`);
  console.log(goodputWords({ before, after, busy, flooded }));
  const isClean = reports.every(({ exit, stats }) => exit.code === 0 && stats?.violations === 0);
  return ended === 0 && isClean && more >= 0 && more <= clients + givenUp && inBytes <= outBytes;
};

if (isMainThread) {
  const { values } = parseArgs({
    options: {
      datagrams: { type: 'string', default: '10000000' },
      seconds: { type: 'string', default: '5' },
      ports: { type: 'string', default: '1' },
      apart: { type: 'boolean', default: false },
      hellos: { type: 'boolean', default: false },
    },
  });
  const manner = { ...values, datagrams: Number(values.datagrams), ports: Number(values.ports) };
  process.exit((await run(manner, Number(values.seconds))) ? 0 : 1);
} else parentPort?.postMessage(await attack(workerData as Attack));
