/** Compiled nodes, step by step: with the generated host under its judge, and with the protocol alone. */
import { describe, expect, it } from 'vitest';
import { fromPlain, toPlain } from '../../src/protocol/values/plain.js';
import { equalValues } from '../../src/refinement/values/index.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { storedForm } from '../../src/tla/mpcal/stored.js';
import { lengthOf, sizeOf } from '../../src/tla/mpcal/values/index.js';
import { client, JudgedCluster, relay, systemWith } from './judged-cluster.js';

const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i));

const relayWith = (delivery: string, spec = relay.spec) => systemWith(spec, relay.deployment.replace('fifo', delivery));

const unchecked = relay.spec.replace(/assert m\.n.*/, '');

/** A single process whose loop has this body, with an input and an output. */
const loopOf = (body: string, input = 'await Len($variable) > 0; yield Head($variable);') =>
  systemWith(
    `---- MODULE spec ----
EXTENDS Naturals, Sequences, TLC
(* --mpcal spec {
  mapping macro Input { read { ${input} } write { skip; } }
  archetype A(ref requests, ref replies) variables n = 0, log = <<>>, store = <<>>, r; {
  loop: while (TRUE) {
    ${body}
  } }
  variables input = <<>>, output;
  process (P = 1) == instance A(ref input, ref output) mapping input via Input;
} *)
====`,
    `deployment:
  processes: { P: 1 }
  resources: { requests: input, replies: output }
  clients: { sessions: node, requests: { put: { arguments: [key], value: key } } }`,
  );

describe.each(['host', 'protocol'] as const)('a node that runs its %s', (runner) => {
  it('relays more requests than the macros have room for, in order, and then has nothing to wake for', async () => {
    const cluster = await JudgedCluster.start(await relayWith('fifo'), 2, runner);
    for (let seqno = 0; seqno < 40; seqno++) cluster.request(seqno, 'next');
    cluster.run(10_000);
    expect(cluster.results).toEqual(numbers(40));
    expect(cluster.stateOf(1).variables.taken).toEqual([40]);
    expect(cluster.wakeAtMs()).toBe(Infinity);
  });

  it.each([
    ['fifo', numbers(4)],
    ['unordered', ['3', '2', '1', '0']],
    ['lossy', ['3', '2', '1']],
  ])(
    'delivers through a %s mailbox that loses the first packet, and reverses and repeats the rest',
    async (delivery, expected) => {
      const cluster = await JudgedCluster.start(await relayWith(delivery, unchecked), 2, runner);
      cluster.network = (packets) => {
        cluster.network = (later) => later;
        const rest = packets.slice(1).reverse();
        return [...rest, ...rest];
      };
      for (let seqno = 0; seqno < 4; seqno++) cluster.request(seqno, 'next');
      cluster.run(10_000);
      expect(cluster.results).toEqual(expected);
      expect(cluster.wakeAtMs()).toBe(Infinity);
    },
  );

  it('drops and counts messages and requests of the wrong shape, and goes on', async () => {
    const cluster = await JudgedCluster.start(await relayWith('lossy'), 2, runner);
    const payloads = ['{', '[0,[0]]', '{"b":1,"a":1}', '1.5', '[900,[7],1]', '[901,[0],{"from":1}]'];
    for (const payload of payloads)
      cluster.post(cluster.addresses[0] as EndPoint, 2, { tag: 'resource', resource: 2, payload });
    cluster.post(cluster.addresses[0] as EndPoint, 2, { tag: 'resource', resource: 99, payload: '1' });
    cluster.post(client, 2, {
      tag: 'resource',
      resource: 2,
      payload: '[0,[0],{"client":"","from":1,"n":5,"seqno":1}]',
    });
    cluster.request(1, 'other');
    cluster.request(2, 'next', 'extra');
    cluster.request(3, 'next');
    cluster.run();
    expect([cluster.stateOf(1).dropped, cluster.stateOf(2).dropped]).toEqual([2, payloads.length + 1]);
    expect(cluster.results).toEqual(['BAD_REQUEST: there is no such request', 'BAD_REQUEST: expected "next"', '0']);
  });

  it('parks a loop of two labels that has no effect, and leaves it for a request', async () => {
    const system = await loopOf('either { skip; } or { r := requests; replies := r; }; flip: n := 1 - n;');
    const cluster = await JudgedCluster.start(system, 1, runner);
    cluster.run(10_000);
    expect([cluster.wakeAtMs(), cluster.actions]).toEqual([Infinity, 0]);
    cluster.request(1, 'put', 'a');
    cluster.run();
    expect(cluster.results).toEqual(['"a"']);
  });

  it('executes a retried request once if it keeps the sessions, and repeats the reply', async () => {
    const cluster = await JudgedCluster.start(await loopOf('r := requests; n := n + 1; replies := n;'), 1, runner);
    for (const seqno of [1, 1, 2, 1]) {
      cluster.request(seqno, 'put', 'a');
      cluster.run();
    }
    expect(cluster.results).toEqual(['1', '1', '2']);
  });

  it('refuses a request that the macro of its input cannot yield', async () => {
    const system = await loopOf('replies := requests;', 'with (x \\in STRING \\ {"b"}) { yield x; }');
    const cluster = await JudgedCluster.start(system, 1, runner);
    for (const [seqno, key] of ['a', 'b', 'c'].entries()) cluster.request(seqno, 'put', key);
    cluster.run();
    expect([cluster.results.sort(), cluster.stateOf(1).dropped]).toEqual([
      ['"a"', '"c"', expect.stringContaining('cannot yield')],
      1,
    ]);
  });

  it('names the label and the line of a failed assertion', async () => {
    const cluster = await JudgedCluster.start(await loopOf('r := requests;\ncheck: assert r = "a";'), 1, runner);
    cluster.request(1, 'put', 'b');
    expect(() => cluster.run()).toThrow(
      /spec\.tla:8: the assertion r = "a" failed, in the label check of the process P\[1\]/,
    );
  });

  it('stops with the line of a macro that a resource does not behave like', async () => {
    const stack = relay.spec.replace('yield Append($variable, $value)', 'yield <<$value>> \\o $variable');
    const cluster = await JudgedCluster.start(await relayWith('fifo', stack), 2, runner);
    for (const seqno of [1, 2]) cluster.request(seqno, 'next');
    expect(() => cluster.run()).toThrow(
      /spec\.tla:15: the resource "\w+" behind \w+ does not behave like the mapping macro Queue/,
    );
  });
});

it('stores a long log and a large store so that they come back equal', async () => {
  const cluster = await JudgedCluster.start(
    await loopOf('r := requests; log := Append(log, <<r>>); store := (r :> n) @@ store;'),
    1,
  );
  for (let seqno = 0; seqno < 1100; seqno++) cluster.request(seqno, 'put', `key ${seqno}`);
  cluster.run();
  const state = cluster.stateOf(1);
  const { log = [], store = [] } = state.processes[0]?.locals ?? {};
  expect([lengthOf(log), sizeOf(store)]).toEqual([1100, 1100]);
  const stored = storedForm.strip(state) as { processes: object };
  expect(Array.isArray(stored.processes)).toBe(false);
  const read = fromPlain(JSON.parse(JSON.stringify(toPlain(stored))));
  expect(E.isRight(read) && equalValues(storedForm.restore(state, read.right), state)).toBe(true);
});
