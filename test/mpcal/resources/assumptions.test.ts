/** The assumptions that probing finds in mapping macros, and the invariants that resources state about all nodes. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { E } from '../../../src/spec/prelude.js';
import { reviewDeployment } from '../../../src/tla/mpcal/assumptions/review.js';
import { ClusterLayout } from '../../../src/tla/mpcal/deployment/cluster-layout.js';
import { loadDeployment } from '../../../src/tla/mpcal/deployment/deployment.js';
import type { NodeState } from '../../../src/tla/mpcal/protocol/state.js';
import { resourceInvariants } from '../../../src/tla/mpcal/resources/invariants.js';
import { directoryWith } from '../../tla/specs.js';
import { addressesOf } from '../judged-cluster.js';
import { anyAnswer, deploymentOf, type Subject, specOf } from './specs.js';

const filesOf = (subject: Subject, spec = specOf(subject)): readonly [path: string, text: string] => [
  join(directoryWith({ 'spec.tla': spec }), 'cluster.yaml'),
  `system: ./spec.tla\nnodes: [{ id: a }, { id: b }]\n${deploymentOf(subject)}`,
];

const namesOf = async (subject: Subject, spec?: string): Promise<string[]> =>
  (await reviewDeployment(...filesOf(subject, spec))).assumptions.map(({ name }) => name);

const takeFirst =
  'read { await $variable # <<>>; with (m = Head($variable)) { $variable := Tail($variable); yield m } }';
const takeAny = 'read { with (m \\in BagToSet($variable)) { $variable := $variable (-) SetToBag({m}); yield m } }';
const append = 'yield Append($variable, $value)';
const put = 'yield $variable (+) SetToBag({$value})';

const macros = {
  queue: `${takeFirst} write { ${append} }`,
  'bounded queue': `${takeFirst} write { await Len($variable) < 5; ${append} }`,
  bag: `${takeAny} write { ${put} }`,
  'lossy bag': `${takeAny} write { either { ${put} } or { skip } }`,
  'queue for each sender': `read { with (i \\in {i \\in DOMAIN $variable : \\A j \\in 1..(i - 1) : $variable[j][1] # $variable[i][1]}) {
    yield $variable[i][2] } } write { yield Append($variable, <<self, $value>>) }`,
  'filtering queue': `${takeFirst} write { if ($value.isValid) { ${append} } }`,
};

const mailbox = (macro: keyof typeof macros, delivery: string, body = 'a: r[1] := r[self]'): Subject => ({
  resource: `{ resource: mailbox, delivery: ${delivery} }`,
  macro: macros[macro],
  initial: '[n \\in Nodes |-> <<>>]',
  body,
});

const stored = 'read { yield $variable } write { yield $value }';

const reading = (resource: string, macro?: string): Subject => ({
  resource,
  body: 'a: seen := r[1]',
  ...(macro === undefined ? {} : { macro }),
});

describe('the assumptions of a deployment', () => {
  it.each<[keyof typeof macros, string, string[]]>([
    ['queue', 'fifo', ['global-fifo']],
    ['queue', 'unordered', ['fifo']],
    ['queue', 'lossy', ['fifo', 'no-loss']],
    ['bounded queue', 'fifo', ['global-fifo', 'blocking-send']],
    ['queue for each sender', 'fifo', []],
    ['queue for each sender', 'unordered', ['fifo']],
    ['bag', 'unordered', []],
    ['bag', 'lossy', ['no-loss']],
    ['lossy bag', 'lossy', []],
    ['filtering queue', 'fifo', ['opaque-macro']],
  ])('for a %s behind a %s mailbox are %j', async (macro, delivery, names) => {
    expect(await namesOf(mailbox(macro, delivery))).toEqual(names);
  });

  it.each([
    ['yield BagCardinality($variable)', ['exact-length']],
    ['with (n \\in 0..BagCardinality($variable)) { yield n }', []],
  ])('for the length "%s" are %j', async (read, names) => {
    const subject = mailbox('bag', 'unordered', 'a: r[1] := size[self]');
    const spec = specOf(subject)
      .replace('archetype A(', `mapping macro L { read { ${read} } write { skip } } archetype A(ref size[_], `)
      .replace('instance A(', 'instance A(ref v[_], ')
      .replace('mapping v[_] via M', 'mapping @1[_] via L mapping @2[_] via M');
    expect(await namesOf({ ...subject, resource: `${subject.resource}, size: length` }, spec)).toEqual(names);
  });

  const practical = 'read { either { yield TRUE } or { yield $variable } } write { yield $value }';
  const oracle = { resource: 'leader', initial: 'Nodes', indices: '', body: 'a: seen := r' };

  it.each<[string, Subject, string[]]>([
    ['an unreliable detector', reading('detector', anyAnswer), []],
    ['a perfect detector', reading('detector', stored), ['perfect-detector', 'instant-detection']],
    ['an unmapped detector', reading('detector'), ['perfect-detector', 'instant-detection']],
    ['a detector that never misses a crash', reading('detector', practical), ['instant-detection']],
    ['a free timer', reading('timer', anyAnswer), []],
    ['a timer that another process sets', reading('timer', stored), ['exact-timer']],
    ['an agreed leader', { ...oracle, macro: 'read { yield 1 } write { skip }' }, ['perfect-leader']],
    ['any leader', { ...oracle, macro: 'read { with (n \\in $variable) { yield n } } write { skip }' }, []],
    ['a copy that other nodes read', { resource: 'copy', body: 'a: r[self] := r[1]' }, ['single-copy']],
    ['a copy that no node reads', { resource: 'copy', body: 'a: r[1] := self' }, []],
  ])('for %s are listed', async (_, subject, names) => {
    expect(await namesOf(subject)).toEqual(names);
  });

  it('say where the macro is, whether they are accepted, and how to explore without them', async () => {
    const { assumptions } = await reviewDeployment(
      ...filesOf({ ...mailbox('queue', 'lossy'), more: 'accept: [fifo]' }),
    );
    expect(assumptions.map(({ accepted }) => accepted)).toEqual([true, false]);
    expect(assumptions[0]).toMatchObject({
      at: expect.stringMatching(/spec\.tla:5$/),
      macro: 'M',
      variable: 'v',
      weakenings: [{ instance: 'P', parameter: 'r', macro: { kind: 'links', delivery: 'lossy' } }],
    });
  });
});

describe('the invariants of resources', () => {
  /** The invariants that fail if each node's resource has these changes to its initial state. */
  const violated = async (subject: Subject, ...changes: readonly object[]): Promise<string[]> => {
    const layout = new ClusterLayout(await loadDeployment(...filesOf(subject)), 2, false);
    const nodes = addressesOf(2);
    const states = layout.nodes.map(({ resources }, i) => {
      const entries = resources.map(({ name, resource }) => [
        name,
        { ...(resource.model.init as object), ...changes[i] },
      ]);
      return { resources: { states: Object.fromEntries(entries) } } as NodeState;
    });
    const hosts = new Map(nodes.map((node, i) => [node, states[i] as NodeState]));
    return resourceInvariants(layout, nodes)
      .filter(({ check }) => E.isLeft(check({ hosts } as unknown as Parameters<typeof check>[0], null)))
      .map(({ name }) => name);
  };

  it('report two writers of a shared variable, and a stale replica that can be read', async () => {
    const subject = { resource: 'shared', initial: '0', indices: '', body: 'a: r := 1' };
    expect(await violated(subject, { phase: 'holding' }, { phase: 'holding' })).toEqual([
      'shared: at most one node may write the shared variables',
    ]);
    expect(await violated(subject, { values: { v: 1 } }, {})).toEqual([
      'shared: all readable replicas of the shared variables are equal',
    ]);
    expect(await violated(subject, { values: { v: 1 } }, { votedFor: 1 })).toEqual([]);
  });

  it('report replicas of a CRDT that differ although all changes are acknowledged', async () => {
    const subject = { resource: 'counter', macro: stored, body: 'a: r[self] := 1' };
    const ahead = { rows: { count: [1, 1, 0] }, version: 1 };
    expect(await violated(subject, ahead, {})).toEqual([]);
    expect(await violated(subject, { ...ahead, acked: [1] }, {})).toEqual([
      'v: replicas that have nothing left to send are equal',
    ]);
  });

  it('report a wrong suspicion only under a perfect macro whose assumption is not accepted', async () => {
    const mistake = { wronglySuspected: 2 };
    const perfect = reading('detector', stored);
    expect(await violated(perfect, mistake)).toEqual(['detector: no running node is suspected']);
    expect(await violated({ ...perfect, more: 'accept: [perfect-detector]' }, mistake)).toEqual([]);
    expect(await violated(reading('detector', anyAnswer), mistake)).toEqual([]);
  });
});
