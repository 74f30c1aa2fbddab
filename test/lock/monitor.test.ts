/** The monitor of a correct lock node accepts its reaction to any packet, even one that no node would send. */
import { expect, it } from 'vitest';
import { Monitor, type SavedMonitor } from '../../src/refinement/monitor/monitor.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import type { LockMessage } from '../../systems/lock/messages.js';
import { lockMonitor } from '../../systems/lock/proof/monitor.js';
import { lockProtocol, type Node, type NodeStep } from '../../systems/lock/protocol.js';

const [a, b, c, outsider] = [1, 2, 3, 9].map((i) => endPoint(`10.0.0.${i}:1`));
const constants = { nodes: [a, b, c], parameters: { holdMs: 0, resendMs: 0 } };

const messages = [0, 1, 2, 3, 4].flatMap((epoch): LockMessage[] => [
  { tag: 'transfer', epoch },
  { tag: 'locked', epoch },
  { tag: 'statusRequest', nonce: epoch },
  { tag: 'status', nonce: 0, holds: true, epoch },
]);

const stepsOf = (target: EndPoint): readonly NodeStep[] => {
  const packets = [a, b, c, outsider].flatMap((source) => messages.map((message) => ({ source, target, message })));
  return [undefined, ...packets].flatMap((packet) =>
    lockProtocol.names.flatMap((name) => lockProtocol.stepOf(name, packet, 0) ?? []),
  );
};

it.each([a, b])('no sequence of packets stops the node %s or grows its monitor', (host) => {
  const steps = stepsOf(host);
  const reached = new Map<string, readonly [Node, SavedMonitor | 'initial']>();
  reached.set('initial', [lockProtocol.init(constants, host), 'initial']);
  for (const [before, from] of reached.values())
    for (const step of steps) {
      const next = lockProtocol.step(before, step);
      if (O.isNone(next)) continue;
      const { state: after, sends } = next.value;
      const monitor = new Monitor(lockMonitor, constants, host, before, from);
      const verdict = monitor.follow([{ host, before, step, after, sends }], lockProtocol.consumes);
      expect(E.isRight(verdict), JSON.stringify([step, verdict])).toBe(true);
      const saved = monitor.save();
      reached.set(JSON.stringify([after, saved]), [after, saved]);
    }
  const sets = [...reached.values()].flatMap(([, saved]) =>
    saved === 'initial' ? [] : Object.values(saved.variables ?? {}).filter(Array.isArray),
  );
  expect(Math.max(...sets.map(({ length }) => length))).toBe(1);
});

it('a node may not acknowledge epoch 0 unless it has received that transfer', () => {
  const state = lockProtocol.init(constants, b);
  const step = {
    tag: 'answerAgain',
    packet: { source: a, target: b, message: { tag: 'transfer', epoch: 0 } },
  } as const;
  const sends = [{ source: b, target: a, message: { tag: 'locked', epoch: 0 } }] as const;
  const allows = (taken: NodeStep): boolean => {
    const monitor = new Monitor(lockMonitor, constants, b, state, 'initial');
    return E.isRight(
      monitor.follow([{ host: b, before: state, step: taken, after: state, sends }], lockProtocol.consumes),
    );
  };
  expect([allows(step), allows({ tag: 'resend', timeMs: 0 })]).toEqual([true, false]);
});
