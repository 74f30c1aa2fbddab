import { describe, expect, it } from 'vitest';
import { RoleBudget } from '../../src/checks/simulator/role-budget.js';
import {
  choice,
  defineObject,
  defineSystem,
  E,
  endPoint,
  monitorOf,
  roleGroups,
  type System,
  schema,
  stack,
} from '../../src/index.js';
import { parseConfig } from '../../src/operations/config/cluster-file.js';
import { cell, cellsWith, votingWith } from './cells.js';

describe('the monitor of an object', () => {
  const { init } = monitorOf(cell);
  /** Whether a history is accepted. `a=5` starts the write of 5 by the caller a, and `a:5` is its return. */
  const accepts = (history: string): boolean => {
    const monitor = monitorOf(cell);
    const end = history.split(' ').reduce((state, event) => {
      const [key, value] = [event.slice(0, 1), Number(event.slice(2))];
      return event[1] === '=' ? monitor.called(state, key, { at: 0, value }) : monitor.returned(state, key, value);
    }, init);
    return end.broken === null;
  };

  it.each([
    ['overlapping calls in either order', 'a=1 b=2 a:2 b:2', true],
    ['a failed write that lands later', 'a=1 a:0 b=2 b:1', true],
    ['a failed write that never lands', 'a=1 a:0 b=2 b:2 c=3 c:2', true],
    ['two winners', 'a=1 b=2 a:1 b:2', false],
    ['the value of a call that began after the return', 'a=1 a:2 b=2 b:2', false],
    ['a return without a call', 'a:1', false],
  ])('judges %s', (_, history, isLinearizable) => expect(accepts(history)).toBe(isLinearizable));

  it('stays bounded if many calls never return, and rejects only after a complete search', () => {
    const sum = monitorOf(
      defineObject({
        name: 'sum',
        call: schema((S) => S.nat),
        result: schema((S) => S.nullable(S.nat)),
        partOf: () => 0,
        init: 0,
        outcomes: (total: number, added: number) => [[total + added, added === 0 ? total : null]],
      }),
    );
    const verdictOn = (openCalls: number, ...totals: readonly number[]): string => {
      let state = sum.init;
      for (let i = 0; i < openCalls; i++) state = sum.called(state, `add ${i}`, 1);
      for (const total of totals) state = sum.returned(sum.called(state, 'read', 0), 'read', total);
      return state.broken === null ? 'accepted' : state.isUndecided ? 'undecided' : 'rejected';
    };
    expect(verdictOn(40, 0, 1, 5)).toBe('accepted');
    expect(verdictOn(8, 2, 1)).toBe('rejected');
    expect(verdictOn(40, 41)).toBe('undecided');
  });

  /** Flags that can be read, raised in a range, and read in a batch. */
  const flags = monitorOf(
    defineObject({
      name: 'flags',
      call: schema((S) => S.struct({ raisesBelow: S.nat, reads: S.list(S.nat, 2) })),
      result: schema((S) => S.list(S.boolean, 2)),
      partOf: ({ raisesBelow, reads }) => reads[0] ?? { from: 0, to: raisesBelow },
      init: false,
      outcomes: (raised: boolean, { reads }) => (reads.length === 0 ? [[true, []]] : [[raised, [raised]]]),
      batch: {
        calls: ({ reads }) => (reads.length < 2 ? undefined : reads.map((at) => ({ raisesBelow: 0, reads: [at] }))),
        results: (_, result) => result.map((one) => [one]),
        result: (_, results) => results.flat(),
      },
    }),
  );

  it('applies a call on a range to parts that are first used later, and a batch to each of its parts', () => {
    const raising = flags.called(flags.init, 'a', { raisesBelow: 10, reads: [] });
    const raised = flags.returned(raising, 'a', []);
    const reading = (from: typeof raised, result: boolean[]) =>
      flags.returned(flags.called(from, 'b', { raisesBelow: 0, reads: [9, 10] }), 'b', result).broken;
    expect([reading(raising, [false, false]), reading(raised, [true, false])]).toEqual([null, null]);
    expect(reading(raised, [false, false])).toMatchObject({ part: '9' });
    expect(reading(raised, [true, true])).toMatchObject({ part: '10' });
  });
});

describe('a stack whose layers do not fit', () => {
  const [upper, lower] = [votingWith(), cellsWith()];
  const changed = (system: { parts: object }, changes: object) =>
    defineSystem({ ...system.parts, ...changes } as never);

  it.each([
    ['in the wrong order', () => stack(lower, upper), 'cells has no "uses" part'],
    ['without a provider', () => stack(upper, changed(lower, { provides: undefined })), 'has no "provides" part'],
    [
      'on another object',
      () => stack(upper, changed(lower, { provides: { ...cell } })),
      'two different objects named cell',
    ],
    [
      'with one parameter twice',
      () => stack(changed(upper, { parameters: lower.parameters }), lower),
      'parameter "cellResendMs"',
    ],
    ['with one role twice', () => stack(changed(upper, { roles: lower.roles }), lower), 'role "server"'],
    ['without libraries below', () => stack(upper, changed(lower, { libraries: undefined })), 'no "libraries" part'],
    [
      'without the calls in its schema',
      () => changed(upper, { uses: defineObject({ ...cell, name: 'other' }) }),
      'lacks the calls',
    ],
  ])('is refused %s', (_, make, message) => expect(make).toThrow(message));
});

describe('roles', () => {
  const system = stack(votingWith(), cellsWith());
  const parsed = (roles: readonly string[], shape: System = system, more = '') => {
    const nodes = roles.map((role, i) => `  - { id: n${i}, address: 127.0.0.1:${7001 + i}, role: ${role} }\n`);
    return parseConfig(`cluster: c\nsystem: voting\nnodes:\n${nodes.join('')}${more}`, 'c.yaml', [shape]);
  };

  it('give each layer of a stack its own nodes', () => {
    const config = parsed(['voter', '[voter, server]']);
    const constants = E.isRight(config) ? system.parts.constants(config.right) : config;
    expect(constants).toMatchObject({
      right: { upper: { nodes: ['127.0.0.1:7001', '127.0.0.1:7002'] }, lower: { nodes: ['127.0.0.1:7002'] } },
    });
  });

  it.each([
    [['voter', 'voter'], 'no node has the role "server"; add "role: server"'],
    [['voter', 'server', 'server'], '2 nodes have the role "server", but at most 1 may'],
    [['voter', 'sever'], 'did you mean "server"?'],
    [['voter', '[]'], 'must list at least one of voter, server'],
  ])('%j are refused', (roles, message) => expect(parsed(roles)).toEqual(E.left([expect.stringContaining(message)])));

  it('do not let a layer run without the layer below it', () => {
    const config = parsed(['voter'], votingWith());
    expect(E.isRight(config) && votingWith().check(config.right)).toEqual(
      E.left([expect.stringContaining('cannot run alone')]),
    );
  });

  it('go with parameters whose values have names', () => {
    const shape = defineSystem({ ...votingWith().parts, parameters: { mode: choice(['slow', 'fast'], 'the mode') } });
    expect(parsed(['voter'], shape, 'parameters: { mode: fast }')).toMatchObject({
      right: { parameters: { mode: 1 } },
    });
    expect(parsed(['voter'], shape, 'parameters: { mode: 1 }')).toEqual(
      E.left([expect.stringContaining('one of slow, fast')]),
    );
  });

  it('keep the simulator from losing two of three servers, although they are a minority of five nodes', () => {
    const nodes = ['server', 'server', 'server', 'other', 'other'].map((role, i) => ({
      address: endPoint(`10.0.0.${i + 1}:7000`),
      roles: [role],
    }));
    const budget = new RoleBudget(roleGroups({ server: { min: 1, max: 9, tolerates: 'minority' } }, nodes));
    budget.lose(endPoint('10.0.0.1:7000'));
    expect(nodes.map(({ address }) => budget.canLose(address))).toEqual([true, false, false, true, true]);
  });
});
