/** The decisions about calls that do not return, with a limiter that aborts on an exception. */
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { firstVerdictMs } from '../../src/node/rehearsals.js';
import { forgetBytes } from '../../src/protocol/purity/storable.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { bytesOfValue } from '../../src/protocol/values/footprint.js';
import { joinPiece, pieceOf } from '../../src/protocol/values/pieces.js';
import { abortCauses } from '../../src/refinement/call-limiter.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { screenRequests } from '../../src/replication/service/request-screen.js';
import { failedTimers } from '../../src/replication/service/timers.js';
import { joined, reloadsVersion } from '../../src/replication/shared/requests.js';
import { service } from '../../src/services/service.js';
import { E } from '../../src/spec/prelude.js';
import { OutsideRecording } from '../../src/spec/stop-node.js';

// A module or bytes from another file would give each call an extra run.
beforeEach(() => forgetUserCode());
beforeEach(() => forgetBytes());

let runs = 0;
let isHung = false;
let isOutside = false;

/** Dividing by a divisor of 0 stands for a loop. */
const divided = (n: number, divisor: number): number => {
  runs++;
  if (isOutside && n === 4242) throw new OutsideRecording('asks for a file');
  isHung ||= divisor === 0 && n === 7301;
  return divisor === 0 ? 0 : Math.floor(n / divisor);
};

const args = { n: S.int(0, 10_000) };
const init = { divisor: 0, sum: 0 };
const requests = {
  add: { args, apply: (s, { n }) => [{ ...s, sum: s.sum + divided(n, s.divisor) }, 'ok'] },
  divideBy: { args, apply: (s, { n }) => [{ ...s, divisor: n }, 'ok'] },
  later: {
    args: { ...args, ms: S.int(0, 5000) },
    timed: true,
    apply: (s, { n, ms }, { schedule }) => [s, schedule('t', ms, { tag: 'add', n }) ?? 'ok'],
  },
  many: {
    timed: true,
    apply: (s, _, { schedule }) => {
      for (let n = 0; n < 50; n++) schedule(`m${n}`, 1000, { tag: 'add', n });
      return [s, 'ok'];
    },
  },
  never: { timed: true, apply: (s, _, { cancel }) => [s, cancel('t') ?? 'ok'] },
};
const v1 = service({ name: 'sum', init, requests });
const upgradeBy = (migrate) => service({ name: 'sum', init, requests, upgrade: { from: v1, migrate } });

const nodeOf = ({ api = v1, version = reloadsVersion, cause = 'time' } = {}) => {
  const app = serviceApplication(api);
  const runsAtRenewals: number[] = [];
  const limiter = {
    crashOf: () => undefined,
    awaitsRepetition: () => self.hasCrashedInLog,
    renew: () => void runsAtRenewals.push(runs),
    run: (call, work) => {
      isHung = false;
      const result = work();
      if (isHung) throw { call, cause };
      return result;
    },
    attempt: (work) =>
      E.tryCatch(work, (aborted) => {
        if (aborted instanceof Error) throw aborted;
        return aborted;
      }),
  };
  const self = {
    nowMs: 0,
    value: app.upgraded(app.initial, version),
    leads: true,
    hasCrashedInLog: false,
  };
  const { deployment } = app.serviceCode();
  deployment.limiter = limiter;
  const failed = () =>
    failedTimers(self.value.timers).map(({ request, cause, count, dueMs }) => ({
      request: request.tag,
      cause,
      failures: count,
      retryInMs: dueMs - self.nowMs,
    }));
  const log = (input) => {
    self.value = app.command(self.value, input, self.nowMs);
  };
  const ports = {
    me: 'a',
    limiter,
    timers: { nowMs: () => self.nowMs },
    health: () => ({ leader: { address: self.leads ? 'a' : 'b' } }),
    pass: ({ message }) => log(message),
    afterStep: (callback) => callback(),
  };
  const screen = screenRequests(app.serviceCode(), ports, () => ({
    app: self.value,
    applicationMs: self.nowMs,
  })).admits;
  let seqno = 0;
  const admits = (...lines: string[]) =>
    screen({ tag: 'request', token: 1, seqno: ++seqno, value: joined(lines.map((line) => Buffer.from(line))) });
  const apply = (line: string) => {
    const { state, reply } = app.apply(self.value, Buffer.from(line), self.nowMs);
    self.value = state;
    return JSON.parse(Buffer.from(reply).toString());
  };
  const tick = (nowMs: number): boolean => {
    self.nowMs = nowMs;
    if (!app.expiry.admitsTick(self.value, nowMs)) return false;
    self.value = app.expiry.sweep(self.value, nowMs);
    expect(self.value.usedBytes).toBe(bytesOfValue(self.value.state) + bytesOfValue(self.value.timers));
    return true;
  };
  return Object.assign(self, { app, deployment, runsAtRenewals, failed, log, admits, apply, tick });
};

/** As the log of an earlier release holds it. */
const switchToVersion2 = { command: 'switch', values: [2, 0] };

const runsOf = (work: () => void): number => {
  const before = runs;
  work();
  return runs - before;
};

describe('a request that is aborted', () => {
  it.each(abortCauses)('for %s fails without running again, and says why', (cause) => {
    const node = nodeOf({ cause });
    expect(node.admits('add 1', 'add 7301')).toBe(false);
    const retry = () => {
      expect(node.admits('add 7301')).toBe(true);
      expect(node.apply('add 7301').error).toMatch(/^internal error: add .*, so nothing was changed$/);
    };
    expect(runsOf(retry)).toBe(0);
    expect(node.apply('add 1')).toBe('ok');
  });

  it('is not held by a follower, which logs its verdict once it leads', () => {
    const node = nodeOf();
    node.leads = false;
    expect([node.admits('add 7301'), node.admits('add 1'), node.value.overflows]).toEqual([false, true, []]);
    node.leads = true;
    expect(runsOf(() => expect([node.admits('add 7301'), node.admits('add 7301')]).toEqual([false, true]))).toBe(0);
  });

  it('is not run by a node that finds it in the log', () => {
    const first = nodeOf();
    const next = nodeOf();
    first.admits('add 7301');
    next.value = first.value;
    expect(runsOf(() => expect(next.admits('add 7301')).toBe(true))).toBe(0);
  });

  it('gets further rehearsals at growing intervals, and executes once the data is fixed', () => {
    const node = nodeOf();
    const runsAt = (minutes: number) => {
      node.nowMs = minutes * firstVerdictMs;
      return runsOf(() => node.admits('add 7301'));
    };
    expect([0, 0.9, 1, 2.9, 3].map(runsAt)).toEqual([1, 0, 1, 0, 1]);
    node.apply('divideBy 1');
    node.nowMs = 7 * firstVerdictMs;
    expect([node.admits('add 7301'), node.admits('add 7301'), node.apply('add 7301')]).toEqual([false, true, 'ok']);
  });

  it('fails under the last protocol version too, whose replicas know only stack overflows', () => {
    const node = nodeOf({ version: 8 });
    expect([node.admits('add 7301'), node.admits('add 7301')]).toEqual([false, true]);
    expect(node.apply('add 7301').error).toContain('overflowed');
  });
});

describe('a timer that is aborted', () => {
  const failed = (options = {}) => {
    const node = nodeOf(options);
    node.apply('later 7301 1000');
    expect([node.tick(1000), node.tick(1001)]).toEqual([true, false]);
    expect(runsOf(() => node.tick(1002))).toBe(0);
    return node;
  };

  it('is kept, listed, and tried again at growing intervals until the data is fixed', () => {
    const node = failed();
    expect(node.failed()).toEqual([{ request: 'add', cause: 'time', failures: 1, retryInMs: 60_000 }]);
    expect([node.tick(61_003), node.tick(61_004)]).toEqual([false, true]);
    expect(node.failed()).toMatchObject([{ failures: 2, retryInMs: 120_000 }]);
    node.apply('divideBy 1');
    node.tick(181_005);
    expect([node.value.state.sum, node.failed(), node.value.overflows]).toEqual([7301, [], []]);
  });

  it('runs at once after a switch', () => {
    const node = failed({ api: upgradeBy((s) => ({ ...s, divisor: 1 })) });
    node.log(switchToVersion2);
    node.tick(1003);
    expect([node.value.state.sum, node.failed()]).toEqual([7301, []]);
  });

  it.each(['never', 'later 1 1000'])('is no longer listed after %s', (line) => {
    const node = failed();
    node.apply(line);
    expect(node.value.timers).not.toHaveProperty('failed');
  });

  it('travels with the state', () => {
    const node = failed();
    const copy = nodeOf();
    for (let after = null, isFirst = true; isFirst || after !== null; isFirst = false) {
      const piece = pieceOf(node.value, after, 64);
      copy.value = joinPiece(copy.value, piece.bytes).right;
      after = piece.next;
    }
    copy.nowMs = node.nowMs;
    expect(copy.failed()).toEqual(node.failed());
  });

  it('is found before its request enters the log, if a tick in flight could fire it', () => {
    const node = nodeOf();
    expect([node.admits('later 7301 0'), node.admits('later 7301 0')]).toEqual([false, true]);
    expect(node.apply('later 7301 0')).toBe('ok');
    expect(runsOf(() => (node.value = node.app.expiry.sweep(node.value, 1)))).toBe(0);
    expect(node.failed()).toHaveLength(1);
  });

  it('holds up the ticks under the last protocol version, whose replicas would run it', () => {
    const node = nodeOf({ version: 8 });
    node.apply('later 7301 1000');
    expect([node.tick(1001), node.tick(1002), node.value.overflows]).toEqual([false, false, []]);
  });
});

it('a timer that reads outside the recording stays out of the log, and stops the node after 30 s', () => {
  const node = nodeOf();
  node.apply('later 4242 1000');
  isOutside = true;
  onTestFinished(() => {
    isOutside = false;
  });
  expect([node.tick(1001), node.tick(31_001)]).toEqual([false, false]);
  expect(() => node.tick(31_002)).toThrow(
    new OutsideRecording('a timer has waited 30 s for the switch, because asks for a file'),
  );
});

describe('in the log', () => {
  const call = (subject) => ({ position: 1, place: 0, subject, scale: 4 });
  const completes = (node, subject, work): boolean => {
    const limits = node.app.containment.limits(node.value);
    return limits.completes(() => limits.run(call(subject), work));
  };

  it('each timer of a tick, and each run of the checks, has the whole limit', () => {
    const node = nodeOf();
    node.apply('many');
    node.runsAtRenewals.length = 0;
    node.value = node.app.expiry.sweep(node.value, 1001);
    node.apply('add 1');
    // The check of purity repeats each of the 50 timers and the request. The search for hidden writes may add runs
    // between two renewals, depending on what this process has loaded before.
    expect(new Set(node.runsAtRenewals).size).toBe(2 * 51);
  });

  it('an aborted request is not rehearsed when its client retries it', () => {
    const node = nodeOf();
    expect(completes(node, Buffer.from('add 7301'), () => node.apply('add 7301'))).toBe(false);
    expect(runsOf(() => expect([node.admits('add 7301'), node.admits('add 7301')]).toEqual([false, true]))).toBe(0);
  });

  it('nor is a request that is about to be repeated after a crash', () => {
    const node = nodeOf();
    node.hasCrashedInLog = true;
    expect(runsOf(() => expect(node.admits('add 7301')).toBe(true))).toBe(0);
  });

  it('a migration has more time for a larger state', () => {
    const node = nodeOf();
    node.value = { ...node.value, usedBytes: 80 * 2 ** 20 };
    node.deployment.limiter.run = ({ scale }) => scale;
    expect(node.app.containment.limits(node.value).run(call('migration'), undefined)).toBe(44);
  });

  it('an aborted migration counts as an attempt, and is not repeated', () => {
    const node = nodeOf({ api: upgradeBy((s) => ({ ...s, sum: divided(s.sum, s.divisor) })) });
    const input = switchToVersion2;
    for (const line of ['divideBy 1', 'add 7301', 'divideBy 0']) node.apply(line);
    expect(completes(node, 'migration', () => node.app.command(node.value, input, 0))).toBe(false);
    node.value = node.app.containment.skippedCommand(node.value, input);
    expect([runsOf(() => node.log(input)), node.value.failedSwitches, node.value.version]).toEqual([0, 1, 1]);
  });

  it('a replay has no limits', () => {
    const node = nodeOf();
    node.deployment.screening = undefined;
    expect(node.app.containment.limits(node.value)).toBeUndefined();
  });

  it('a tool gets the result of a replica that skips the request, and aborts it only once', () => {
    const { app, deployment, ...node } = nodeOf();
    const state = app.command(node.value, historyCommand(true), 0);
    deployment.abortedInTool = new Set();
    const operation = Buffer.from('add 7301');
    const skipped = app.containment.skipped(state, operation);
    expect(app.apply(state, operation, 0)).toEqual(skipped);
    expect(runsOf(() => expect(app.apply(state, operation, 0)).toEqual(skipped))).toBe(0);
  });
});
