/** A node's monitor, on the steps of a lock node: what it refuses, what it remembers, and when it adopts. */
import { describe, expect, it } from 'vitest';
import type { StepRecord } from '../../src/host/step/step-io.js';
import { NodeMonitor } from '../../src/node/node-monitor.js';
import { jsonParts } from '../../src/node/storage/long-line.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import { type StoredMonitor, unstarted } from '../../src/refinement/monitor/history.js';
import { linkFor } from '../../src/refinement/monitor/monitor.js';
import type { Violation } from '../../src/spec/check.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { lockCodec } from '../../systems/lock/messages.js';
import { lockMonitor } from '../../systems/lock/proof/monitor.js';
import { lockProtocol } from '../../systems/lock/protocol.js';

type State = Parameters<typeof lockMonitor.adopt>[0];

const a = endPoint('10.0.0.1:1');
const b = endPoint('10.0.0.2:1');
const constants = { nodes: [a, b], parameters: { holdMs: 1, resendMs: 1 } };
const holding = lockProtocol.init(constants, a);
const granting = { ...holding, role: { tag: 'granting', resendAtMs: 1 } } as const;

const started = (mode: 'stop' | 'warn', stored: StoredMonitor | undefined, state: State = holding) => {
  const warnings: Violation[] = [];
  const refinement = { protocol: lockProtocol, codec: lockCodec };
  const monitor = new NodeMonitor({ link: lockMonitor, mode, refinement, constants, me: a });
  monitor.start(state, stored, 2, { onWarning: (violation) => warnings.push(violation), onResumed: () => undefined });
  /** A step in which the node sends a grant for `epoch`. */
  const grant = (step: number, epoch: number, before: State = holding, settled = false) => {
    const message = { tag: 'transfer', epoch } as const;
    const sends = [{ source: a, target: b, message }];
    const taken = { host: a, before, step: { tag: 'grant' }, after: granting, sends } as Transition<never>;
    const events = [{ tag: 'send', target: b, bytes: lockCodec.encode(message), settled }];
    return monitor.check({ step, events } as StepRecord<never>, [taken]);
  };
  return { monitor, warnings, grant };
};

const founder = unstarted(lockMonitor, 0);
const evidenceOf = (check: E.Either<Violation, unknown>) => (E.isLeft(check) ? check.left.evidence : undefined);

describe('a monitor that stops its node', () => {
  it('names each action that could send the packet, and its false guard', () => {
    const { grant } = started('stop', founder);
    expect(E.isRight(grant(1, 2))).toBe(true);
    expect(evidenceOf(grant(2, 3))?.falseGuard).toMatch(/Grant, LockNode\.tla:\d+.*holds\[n\].*Resend/);
  });

  it('refuses an allowed packet that would leave before the WAL sync', () => {
    expect(evidenceOf(started('stop', founder).grant(1, 2, holding, true))?.why).toContain('must wait for the disk');
  });

  it('refuses a step for which the link throws', () => {
    const { monitor } = started('stop', founder);
    const events = [{ tag: 'send', target: b, bytes: new Uint8Array(), settled: true }];
    expect(evidenceOf(monitor.check({ step: 1, events } as StepRecord<never>, []))?.why).toContain('cannot be decoded');
  });

  it("trusts its saved state, and not the protocol's", () => {
    const first = started('stop', founder);
    const before = first.monitor.save();
    first.grant(1, 2);
    const forgetful = { ...holding, epoch: 2 };
    const saved = JSON.parse([...jsonParts(first.monitor.save())].join(''));
    expect(E.isLeft(started('stop', saved, forgetful).grant(1, 3))).toBe(true);
    expect(E.isRight(started('stop', undefined, forgetful).grant(1, 3))).toBe(true);
    expect(before?.variables).toMatchObject({ holds: true, granted: [] });
  });

  it.each([
    [undefined, 'unmonitored'],
    [{ life: 0, digest: 'of another module', variables: { holds: false }, since: { start: 1, step: 1 } }, 'changed'],
  ])('adopts a state if it finds %j', (stored, adopted) => {
    const { monitor, grant } = started('stop', stored);
    expect(monitor.status).toEqual({ mode: 'stop', since: { start: 2, step: 1 }, adopted, refusals: 0 });
    expect(E.isRight(grant(1, 2))).toBe(true);
  });
});

it('a monitor that warns lets every step pass, and pauses for longer after each warning', () => {
  const { monitor, warnings, grant } = started('warn', founder);
  const refusedSteps: number[] = [];
  for (let step = 1; step <= 2000; step++) {
    expect(E.isRight(grant(step, 9))).toBe(true);
    if (warnings.length > refusedSteps.length) refusedSteps.push(step);
  }
  expect(refusedSteps).toEqual([1, 257, 769, 1793]);
  expect(monitor.status).toEqual({ mode: 'warn', since: undefined, adopted: 'refused', refusals: 4 });
  grant(5000, 2);
  expect(monitor.status).toMatchObject({ since: { start: 2, step: 5000 }, adopted: 'refused' });
});

it('a copy of a system with another protocol has no monitor', () => {
  expect([linkFor(lockMonitor, lockProtocol), linkFor(lockMonitor, { ...lockProtocol })]).toEqual([
    lockMonitor,
    undefined,
  ]);
});

it("a checkpoint's header is written in short parts, whatever the size of the monitor's state", () => {
  const known = Array.from({ length: 5000 }, (_, slot) => ({ slot, val: 'digest' }));
  const head = { nowMs: 1, version: undefined, monitor: { variables: { known, none: [] } } };
  const parts = [...jsonParts(head)];
  expect(parts.join('')).toBe(JSON.stringify(head));
  expect(Math.max(...parts.map(({ length }) => length))).toBeLessThan(JSON.stringify(head).length / 4);
});
