/**
 * Wire version 2 cannot be spoken any more, but both sides can say so. The datagrams were recorded from that release.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Expected } from '../../bench/fixtures/expected.js';
import { type SimulatedDatagram, SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { openTransport } from '../../src/network/transport.js';
import { probeAfterMs, wire2Probe } from '../../src/network/wire-2-probe.js';
import { wireName } from '../../src/network/wire-name.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/index.js';
import { KvClient, RsmClient, rsmCodec } from '../../systems/ironrsm/index.js';
import { expectedOf, firstRelease, must } from './fixtures.js';

const recorded = expectedOf[firstRelease]?.wire as NonNullable<Expected['wire']>;
const bytesOf = (base64: string | null): Buffer => Buffer.from(base64 ?? '', 'base64');
const node = endPoint('127.0.0.1:7001');
const key = Buffer.from('greeting');
const cause = `the node at ${node} uses wire version 2 and this program uses 3, so they cannot communicate: use the client of the cluster's release`;

let warnings: unknown[];
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'hrtime'] });
  warnings = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void warnings.push(warning));
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** A network whose only node drops everything but probes, and answers those with `answer`, if there is one. */
const networkWith = (answer: Buffer | undefined) => {
  const probes: SimulatedDatagram[] = [];
  const network: SimulatedNetwork = new SimulatedNetwork((datagram) => {
    if (datagram.bytes[2] !== 2) return;
    probes.push(datagram);
    if (answer !== undefined)
      queueMicrotask(() => network.deliver({ source: node, target: datagram.source, bytes: answer }));
  });
  return { probes, network, options: { cluster: 'fixture', replicas: [node], hosts: [node], dgram: network.dgram } };
};

const afterTimeout = async <A>(asked: Promise<A>): Promise<A> => {
  await new Promise(setImmediate);
  await vi.advanceTimersByTimeAsync(10 * probeAfterMs);
  return asked;
};

const timeout = { timeoutMs: 8 * probeAfterMs };

describe('a client of a cluster that speaks wire version 2', () => {
  it('sends the probe that such a node answered', () => {
    expect(wire2Probe(wireName('fixture', 'ironrsm'))).toEqual(bytesOf(recorded.probe));
    expect(bytesOf(recorded.answer)[2]).toBe(2);
  });

  it.each(['ironrsm', 'ironkv'])('names the cause in its timeout: %s', async (system) => {
    const { probes, options } = networkWith(bytesOf(recorded.answer));
    const client = system === 'ironkv' ? must(await KvStoreClient.open(options)) : must(await RsmClient.open(options));
    const store = client instanceof RsmClient ? new KvClient(client) : client;
    const result = await afterTimeout<unknown>(store.get(key, timeout));
    await client.close();
    expect(result).toMatchObject(E.left({ tag: 'Timeout', message: expect.stringContaining(cause) }));
    expect(warnings).toEqual([expect.stringContaining(cause)]);
    expect(probes.map(({ bytes }) => Buffer.from(bytes))).toEqual([wire2Probe(wireName('fixture', system))]);
  });
});

describe('a client of a cluster that is down', () => {
  it('probes once, and reports a plain timeout', async () => {
    const { probes, options } = networkWith(undefined);
    const client = must(await RsmClient.open(options));
    const result = await afterTimeout(new KvClient(client).get(key, timeout));
    await client.close();
    expect(result).toMatchObject(E.left({ tag: 'Timeout', message: expect.not.stringContaining('version') }));
    expect([probes.length, warnings]).toEqual([1, []]);
  });
});

describe('a transport', () => {
  const open = async (network: SimulatedNetwork, more: object) => {
    const limits = { datagramBytesMax: 1200, inboxMessagesMax: 64, messageIdBase: 0, nowMs: () => 0 };
    const clusterName = wireName('fixture', 'ironrsm');
    return must(
      await openTransport({ bind: node, clusterName, codec: rsmCodec, dgram: network.dgram, ...limits, ...more }),
    );
  };
  const from = { address: '127.0.0.1', port: 50_000 };

  it('reports a client of wire version 2, and not the probe of a current client', async () => {
    const reported: unknown[] = [];
    const onOtherBuild = (...args: readonly unknown[]) => reported.push(args);
    const transport = await open(networkWith(undefined).network, { member: true, onOtherBuild });
    transport.receive(bytesOf(recorded.probe), from);
    expect(reported).toEqual([]);
    transport.receive(bytesOf(recorded.fromClient), from);
    expect(reported).toEqual([['127.0.0.1:50000', 2]]);
    await transport.close();
  });

  it('sends no probe once it was answered, and forgets another version once a valid message arrives', async () => {
    const sent: Uint8Array[] = [];
    const transport = await open(new SimulatedNetwork(({ bytes }) => sent.push(bytes)), { probesWire2: true });
    transport.send(endPoint('127.0.0.1:7002'), rsmCodec.encode({ tag: 'statusRequest', nonce: 1 }));
    transport.flush();
    transport.receive(bytesOf(recorded.answer), from);
    expect(transport.otherWire).toMatchObject({ version: 2 });
    transport.receive(sent[0] as Uint8Array, from);
    expect(transport.otherWire).toBeUndefined();
    await vi.advanceTimersByTimeAsync(2 * probeAfterMs);
    expect(sent.length).toBe(1);
    await transport.close();
  });
});
