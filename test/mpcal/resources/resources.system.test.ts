/** Timers, detectors, CRDTs and shared variables: the host under its judge, and the protocol alone. */
import { describe, expect, it } from 'vitest';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { elementsOf, setOf, textOf } from '../../../src/tla/mpcal/values/index.js';
import { constantsOf, type JudgedCluster } from '../judged-cluster.js';
import { anyAnswer, booted, disturb, exampleSystem, heal, isolate, type Subject, seenBy, systemOf } from './specs.js';

const counter = {
  resource: 'counter',
  macro: 'read { yield $variable } write { yield $variable + $value }',
  initial: '[n \\in Nodes |-> 0]',
};

const set = {
  resource: '{ resource: set, add: 1, remove: 2 }',
  macro: `read { yield $variable }
    write { yield IF $value.cmd = 1 THEN $variable \\cup {$value.elem} ELSE $variable \\ {$value.elem} }`,
  initial: '[n \\in Nodes |-> {}]',
};

const shared = { resource: 'shared', initial: '0', indices: '' };

const detector = { resource: '{ resource: detector, heartbeatMs: 10, timeoutMs: 35 }', macro: anyAnswer };

/** Records each change of `value`. */
const watching = (value: string): string =>
  `watch: while (TRUE) { with (x = ${value}) { await IF seen = <<>> THEN TRUE ELSE seen[Len(seen)] # x; seen := Append(seen, x) } }`;

const labelsOf = (cluster: JudgedCluster): unknown[] =>
  cluster.addresses.map((_, i) => cluster.stateOf(i + 1).processes[0]?.pc);

describe.each(['host', 'protocol'] as const)('a node that runs its %s', (runner) => {
  const start = (subject: Subject, count = 1) => booted(systemOf(subject), count, runner);
  /** The times at which the process of node 1 has added to `seen`. */
  const timesOf = (cluster: JudgedCluster, untilMs: number): number[] => {
    const times: number[] = [];
    for (cluster.run(); cluster.wakeAtMs() <= untilMs; cluster.run(cluster.wakeAtMs()))
      while (times.length < seenBy(cluster, 1).length) times.push(cluster.nowMs);
    while (times.length < seenBy(cluster, 1).length) times.push(cluster.nowMs);
    return times;
  };
  const counting = 'l: while (TRUE) { await r[self]; seen := Append(seen, 0) }';

  it('has a timer that expires once per period', async () => {
    const cluster = await start({ resource: '{ resource: timer, periodMs: 100 }', macro: anyAnswer, body: counting });
    expect(timesOf(cluster, 350)).toEqual([101, 201, 301]);
  });

  it('varies the period within the jitter', async () => {
    const resource = '{ resource: timer, periodMs: 100, jitterMs: 50 }';
    const times = timesOf(await start({ resource, macro: anyAnswer, body: counting }), 1_500);
    const periods = times.map((at, i) => at - (times[i - 1] ?? 1));
    expect(periods.filter((period) => period < 100 || period > 150)).toEqual([]);
    expect(new Set(periods).size).toBeGreaterThan(3);
  });

  it('restarts only the timer that is written, and keeps an expiry that an aborted attempt has read', async () => {
    const body = `a: await r[1]; r[2] := TRUE; seen := Append(seen, 1);
      b: either { await r[3] /\\ FALSE } or { await r[2]; seen := Append(seen, 2) };
      c: await r[3]; seen := Append(seen, 3)`;
    const subject = { resource: '{ resource: timer, periodMs: 100 }', macro: anyAnswer, initial: '<<0, 0, 0>>', body };
    const cluster = await start(subject);
    expect(timesOf(cluster, 1_000)).toEqual([101, 201, 201]);
    expect(cluster.wakeAtMs()).toBe(Infinity);
  });

  it('has a ticker that yields its items at once, and its idle value once per period', async () => {
    const macro = `read { if ($variable = <<>>) { yield 0 } else { with (x = Head($variable)) { $variable := Tail($variable); yield x } } }
      write { yield Append($variable, $value) }`;
    const body = 'a: r[self] := 8; l: while (TRUE) { seen := Append(seen, r[self]) }';
    const cluster = await start({
      resource: '{ resource: ticker, periodMs: 50, idle: 0 }',
      macro,
      initial: '<<<<7>>>>',
      body,
    });
    expect(timesOf(cluster, 120)).toEqual([1, 1, 51, 101]);
    expect(seenBy(cluster, 1)).toEqual([7, 8, 0, 0]);
  });

  it('suspects a node only while its heartbeats are missing, even under a perfect macro', async () => {
    const macro = 'read { yield $variable } write { yield $value }';
    const cluster = await start({ ...detector, macro, body: watching('<<r[2], r[3]>>') }, 3);
    cluster.run(100);
    isolate(cluster, 3);
    cluster.run(200);
    heal(cluster);
    cluster.run(300);
    expect(seenBy(cluster, 1).map(textOf)).toEqual(['[false,false]', '[false,true]', '[false,false]']);
  });

  it('stops its heartbeats when a process declares its own failure', async () => {
    const cluster = await start(
      { ...detector, body: `a: r[2] := TRUE; r[3] := self # 3; ${watching('<<r[2], r[3]>>')}` },
      3,
    );
    cluster.run(100);
    expect(seenBy(cluster, 1).map(textOf)).toEqual(['[false,false]', '[true,false]']);
  });

  it('passes the lead from each node that resigns to the next', async () => {
    const cluster = await booted(exampleSystem('cron.yaml'), 3, runner);
    cluster.run(400);
    expect(labelsOf(cluster)).toEqual(['Done', 'run', 'run']);
    cluster.run(2_000);
    expect(labelsOf(cluster)).toEqual(['Done', 'Done', 'Done']);
    expect(cluster.stateOf(3).variables.total).toEqual([0, 0, 3]);
  });

  it('measures the wait at a label with a timer that restarts there', async () => {
    const edit = (text: string): string => text.replace('periodMs: 50, jitterMs: 20', 'periodMs: 50');
    const cluster = await booted(exampleSystem('cron.yaml', edit), 1, runner);
    cluster.run(60);
    expect(labelsOf(cluster)).toEqual(['rest']);
    cluster.run(61);
    expect(labelsOf(cluster)).toEqual(['run']);
  });

  it('counts every increment once on a bad network, and then sleeps', async () => {
    const cluster = await start(
      { ...counter, body: `a: r[self] := self; b: r[self] := 10; ${watching('r[self]')}` },
      3,
    );
    disturb(cluster);
    cluster.run(5_000);
    expect([1, 2, 3].map((node) => seenBy(cluster, node).at(-1))).toEqual([36, 36, 36]);
    expect(cluster.wakeAtMs()).toBe(Infinity);
  });

  it('lets an addition win over a removal that has not seen it, and lose to one that has', async () => {
    const write = (cmd: number, elem: string): string => `r[self] := [cmd |-> ${cmd}, elem |-> "${elem}"]`;
    // Both nodes add "both" before they exchange anything. Node 2 removes it at once, and "seen" when that arrives.
    const body = `a: ${write(1, 'both')}; if (self = 1) { ${write(1, 'seen')} } else { ${write(2, 'both')} };
      b: if (self = 2) { await "seen" \\in r[self]; ${write(2, 'seen')} };
      ${watching('r[self]')}`;
    const cluster = await start({ ...set, body }, 2);
    cluster.run(1_000);
    expect(seenBy(cluster, 1)).toEqual([setOf(['both', 'seen']), setOf(['both'])]);
    expect(seenBy(cluster, 2).at(-1)).toEqual(setOf(['both']));
  });

  it('sends a large set in several rounds', async () => {
    const body = `a: while (self = 1 /\\ Len(seen) < 300) { r[self] := [cmd |-> 1, elem |-> Len(seen)]; seen := Append(seen, 0) };
      b: await Cardinality(r[self]) = 300; seen := <<r[self]>>`;
    const cluster = await start({ ...set, body }, 2);
    cluster.run(1_000);
    expect(elementsOf(seenBy(cluster, 2)[0] ?? setOf([]))).toHaveLength(300);
  });

  it('names the macro that cannot yield a value, although the macro picks from an infinite set', async () => {
    const macro = 'read { with (n \\in Nat) { yield n } } write { skip }';
    const run = async (): Promise<void> => (await start({ resource: 'timer', macro, body: 'a: seen := r[1]' })).run();
    await expect(run()).rejects.toThrow('the mapping macro M, which cannot yield FALSE');
  });

  it('stops at a merge that the spec would do differently', async () => {
    const resource = "{ resource: counter, merge: '[n \\in Nodes |-> a[n] * b[n]]' }";
    const run = async (): Promise<void> => (await start({ ...counter, resource, body: 'a: r[self] := 1' }, 2)).run(100);
    await expect(run()).rejects.toThrow('option gives <<0, 0>>');
  });

  it.each([
    ['a good', heal],
    ['a bad', disturb],
  ])('updates shared variables atomically on %s network, and then sleeps', async (_, network) => {
    const cluster = await booted(exampleSystem('bank.yaml'), 3, runner);
    network(cluster);
    cluster.run(60_000);
    const tickets = [1, 2, 3].flatMap((node) => elementsOf(cluster.stateOf(node).processes[0]?.locals.tickets ?? 0));
    expect(labelsOf(cluster)).toEqual(['Done', 'Done', 'Done']);
    expect(setOf(tickets)).toEqual(setOf(Array.from({ length: 15 }, (__, i) => i + 1)));
    expect(cluster.wakeAtMs()).toBe(Infinity);
  });

  it('lets nodes that always want to write take turns', async () => {
    const cluster = await start({ ...shared, body: 'l: while (r < 30) { r := r + 1; seen := Append(seen, r) }' }, 3);
    cluster.run(5_000);
    for (const node of [1, 2, 3]) expect(seenBy(cluster, node).length).toBeGreaterThanOrEqual(8);
  });

  it('writes no shared variable while a replica is unreachable, and discards the write of a label that blocks', async () => {
    const body = `a: if (self = 1) { either { r := 7; await FALSE } or { r := r + 1 } }; ${watching('r')}`;
    const cluster = await start({ ...shared, body }, 3);
    isolate(cluster, 3);
    cluster.run(500);
    expect(labelsOf(cluster)[0]).toBe('a');
    heal(cluster);
    cluster.run(1_000);
    expect([1, 2, 3].map((node) => seenBy(cluster, node).at(-1))).toEqual([1, 1, 1]);
  });

  it.each<[string, Omit<Subject, 'body'>, string[]]>([
    ['detector', detector, ['"hello"', '1']],
    ['counter', counter, ['"x"', '[1,["count",1]]', '[1,["other",1,1]]', '[1,["count",-1,0]]', '[9]']],
    ['shared variable', shared, ['3', '["vote"]', '["outcome",1,["v",[],5]]', '["outcome",1,["w",[],5]]']],
  ])('drops and counts malformed packets for a %s', async (_, subject, payloads) => {
    const cluster = await start({ ...subject, body: 'a: skip' }, 2);
    for (const payload of payloads)
      cluster.post(cluster.addresses[1] as EndPoint, 1, { tag: 'resource', resource: 0, payload });
    cluster.run();
    expect(cluster.stateOf(1).dropped).toBe(payloads.length);
  });

  it.each<[Subject, string]>([
    [{ ...counter, body: 'a: r[self] := -1' }, 'found -1; expected the amount to add'],
    [{ ...counter, body: 'a: r[3 - self] := 1' }, 'can use only its own replica'],
    [{ ...set, body: 'a: r[self] := [cmd |-> 3, elem |-> 1]' }, 'expected [cmd |-> 1, elem |-> ...]'],
  ])('names the label of a write that a CRDT cannot take (%#)', async (subject, message) => {
    const run = async (): Promise<void> => (await start(subject, 2)).run();
    await expect(run()).rejects.toThrow(message);
    await expect(run()).rejects.toThrow('in the label a');
  });
});

describe('a deployment', () => {
  it.each<[Omit<Subject, 'body'>, string]>([
    [{ resource: '{ resource: timer, periodMs: 0 }' }, 'expected a whole number from 1'],
    [{ resource: '{ resource: timer, period: 5 }' }, 'did you mean "periodMs"?'],
    [{ resource: '{ resource: detector, timeoutMs: 50 }' }, 'make it larger than heartbeatMs'],
    [{ ...shared, resource: 'detector' }, 'a detector needs one index'],
    [{ ...shared, resource: 'leader' }, 'has no set of candidates'],
    [{ resource: 'counter' }, 'has no mapping macro'],
    [{ ...counter, ...shared, resource: 'counter' }, 'one replica for each process'],
    [{ ...counter, resource: 'shared' }, 'a shared variable only stores values'],
    [{ resource: 'persistant' }, 'did you mean "persistent"?'],
    [{ resource: './missing.ts' }, 'missing.ts'],
    [{ resource: 'timer', more: 'accept: [global-fifi]' }, 'did you mean "global-fifo"?'],
  ])('is refused with its line if a resource does not fit (%#)', async (subject, message) => {
    const check = async (): Promise<unknown> => constantsOf(await systemOf({ ...subject, body: 'a: skip' }), 2);
    const error = await check().then(String, (thrown: Error) => thrown.message);
    expect(error).toContain(message);
    expect(error).toMatch(/cluster\.yaml:\d+: /);
  });
});
