/** A chain loses its head while every message between the servers waits in a long queue. */
import { describe, expect, it } from 'vitest';
import {
  type ActionRecord,
  bootSource,
  defaultsIn,
  type EndPoint,
  endPoint,
  type Packet,
  type StepIo,
} from '../../src/index.js';
import { ProtocolRunner } from '../../src/refinement/run/protocol-runner.js';
import { WormHost } from '../../systems/wormspace/host/host.js';
import { wormProtocol } from '../../systems/wormspace/protocol/protocol.js';
import { parameterTable } from '../../systems/wormspace/shared/configuration.js';
import type { WormMessage } from '../../systems/wormspace/shared/messages.js';

/** The virtual time at which all survivors have a new chain; `Infinity` if that takes over two minutes. */
const recoveryMs = (runs: string, size: number, delayMs: number): number => {
  const server = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const constants = { nodes: server, roles: { server }, parameters: { ...defaultsIn(parameterTable), registers: 1 } };
  const inboxes = new Map<EndPoint, (Packet<WormMessage> & { readonly atMs: number })[]>();
  let nowMs = 0;
  const nodes = server.slice(1).map((me, i) => {
    const inbox = [
      { source: bootSource, target: me, message: { tag: 'boot', seed: 1000 * i } as WormMessage, atMs: 0 },
    ];
    inboxes.set(me, inbox);
    const io: StepIo<WormMessage, ActionRecord> = {
      me,
      receiveAll: (countMax) =>
        inbox.splice(0, Math.min(countMax, inbox.findLastIndex(({ atMs }) => atMs <= nowMs) + 1)),
      receive: () => io.receiveAll(1)[0],
      clock: () => nowMs,
      send: (target, message) => inboxes.get(target)?.push({ source: me, target, message, atMs: nowMs + delayMs }),
      broadcast: (targets, message) => {
        for (const target of targets) io.send(target, message);
      },
      deliverToSelf: () => 0,
      record: () => undefined,
      touch: () => undefined,
    };
    const host =
      runs === 'host'
        ? new WormHost(constants, me)
        : new ProtocolRunner(wormProtocol, me, wormProtocol.init(constants, me));
    return { io, host };
  });
  for (; nowMs < 120_000; nowMs += 25) {
    for (const { host, io } of nodes) host.next(io);
    const links = nodes.map(({ host }) => (host instanceof WormHost ? host.link.state : host.state.link));
    if (links.every(({ chain, synced }) => !chain.members.includes(0) && synced === chain.epoch)) return nowMs;
  }
  return Infinity;
};

describe.each(['host', 'protocol'])('a chain whose servers run their %s', (runs) => {
  it.each([
    [3, 400],
    [3, 2000],
    [5, 800],
  ])('replaces the head of %i servers although messages take %i ms', (size, delayMs) => {
    expect(recoveryMs(runs, size, delayMs)).toBeLessThan(40 * delayMs);
  });

  it('does not delay an ordinary failover', () => {
    expect(recoveryMs(runs, 3, 1)).toBeLessThan(2 * parameterTable.registerSuspectMs[0]);
  });
});
