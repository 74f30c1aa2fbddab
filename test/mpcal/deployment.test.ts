/** Mistakes in a deployment section, and how nodes tell versions of a spec apart. */
import { describe, expect, it } from 'vitest';
import { constantsOf, relay, systemWith } from './judged-cluster.js';

type Edit = readonly [find: string | RegExp, replace: string];

const none: Edit = ['', ''];

const edited = async (inSpec: Edit, inDeployment: Edit) => {
  const system = await systemWith(relay.spec.replace(...inSpec), relay.deployment.replace(...inDeployment));
  return { system, constants: constantsOf(system, 3) };
};

describe('a deployment is refused, with the line', () => {
  it.each<readonly [string, Edit, Edit, RegExp]>([
    [
      'for a parameter without a resource',
      none,
      ['    jobs: channel\n', ''],
      /spec\.tla:20:\d+: the parameter jobs of AFront has no resource/,
    ],
    [
      'for a process without a node',
      none,
      ['    Main: NodeCount\n', ''],
      /spec\.tla:55:\d+: the process Main has no node/,
    ],
    [
      'for a constant without a value',
      none,
      [/ {2}constants:\n.*\n/, ''],
      /spec\.tla:4:\d+: the constant Fronts has no value/,
    ],
    [
      'for a variable that two nodes write',
      ['taken[self] := taken[self] + 1', 'taken[1] := 1'],
      none,
      /spec\.tla:23:\d+: the variable taken is written from two nodes: node 1 writes taken\[1\] here, and node 2/,
    ],
    [
      'for an index that may be any cell',
      ['taken[self] := taken[self] + 1', 'with (f \\in Fronts) { taken[f] := 1; }'],
      none,
      /taken is written from two nodes/,
    ],
    [
      'for a channel between two nodes',
      none,
      ['self - 10', '1'],
      /spec\.tla:\d+:\d+: the variable queues is written from two nodes/,
    ],
    [
      "for a read of another node's variable",
      ['taken[self] + 1', 'taken[1] + 1'],
      none,
      /spec\.tla:23:\d+: this label would wait in the middle: node 2 reads taken\[1\]/,
    ],
    [
      "for a read of another node's mailbox",
      ['sent := sent + 1', 'sent := net[Server]'],
      none,
      /spec\.tla:34:\d+: this label would wait in the middle: node 1 reads network\[0\], which is on node 3/,
    ],
    [
      'for an operator that reads a global',
      [/IsJob\(m\) ==([\s\S]*)sent \+ 1/, 'All == taken\nIsJob(m) ==$1All[1]'],
      none,
      /spec\.tla:8:\d+: a node cannot reach the global variable taken/,
    ],
    [
      'for a node that does not exist',
      none,
      ['Main: NodeCount', 'Main: 4'],
      /cluster\.yaml:8: deployment\.processes\.Main: found 4 for self = 0; expected a whole number from 1 to 3/,
    ],
    [
      'for an unknown resource',
      none,
      ['jobs: channel', 'jobs: chanel'],
      /cluster\.yaml:12: .*no resource "chanel"; did you mean "channel"/,
    ],
    [
      'for an unknown parameter',
      none,
      ['jobs: channel', 'jobs, job: channel'],
      /cluster\.yaml:12: .*no archetype has a ref parameter "job"/,
    ],
    ['for an unknown option', none, ['resendMs', 'resend'], /cluster\.yaml:10: .*unknown key; did you mean "resendMs"/],
    [
      'for an unknown name in an expression',
      none,
      ['IsJob(message)', 'IsJob(m1)'],
      /cluster\.yaml:10:\d+: "m1" is not defined/,
    ],
    [
      'for a set without quotes',
      none,
      ['1..(NodeCount - 1)', '{1, 2}'],
      /cluster\.yaml:4: .*found a map; .*single quotes/,
    ],
    [
      'for a constant that is defined by itself',
      none,
      ['1..(NodeCount - 1)', 'Fronts \\cup Fronts'],
      /cluster\.yaml:4:\d+: the value of Fronts depends on itself/,
    ],
    [
      'for an invariant over a mailbox',
      none,
      ['NothingInvented', '"network[0] = <<>>"'],
      /cluster\.yaml:18:\d+: nodes do not hold network/,
    ],
    [
      'for a simulated request that does not exist',
      none,
      ['nodes: [2, 3]', 'requests: [nxt]'],
      /cluster\.yaml:19: .*no request "nxt"/,
    ],
    [
      'for a plain PlusCal module',
      [/\(\* --mpcal[\s\S]*\} \*\)/, ''],
      none,
      /spec\.tla:1:\d+: this module has no "--mpcal" block/,
    ],
  ])('%s', async (_, inSpec, inDeployment, message) => {
    await expect(edited(inSpec, inDeployment)).rejects.toThrow(message);
  });
});

it('lets several nodes write a variable of which each has a copy', async () => {
  const inDeployment: Edit = [
    /taken, received: variable([\s\S]*) {2}invariants.*\n/,
    'taken: copy\n    received: variable$1',
  ];
  await expect(edited(['taken[self] :=', 'taken[1] :='], inDeployment)).resolves.toBeDefined();
});

describe('the settings that nodes compare', () => {
  const agreedAfter = async (inSpec: Edit, inDeployment: Edit) => {
    const { system, constants } = await edited(inSpec, inDeployment);
    return system.parts.agreed?.(constants) ?? {};
  };

  it.each<readonly [string, Edit, Edit, readonly string[]]>([
    ['a label', ['sent := sent + 1', 'sent := sent + 2'], none, ['spec:ASender.send']],
    ['a procedure', ['@ + 1', '@ + 2'], none, ['spec:Count.count']],
    ['a mapping macro', ['< 5', '< 6'], none, ['spec:Queue']],
    ['an operator that the deployment names', ['n : Nat,', 'n : 0..9,'], none, ['spec:IsJob']],
    ['a resource', none, ['30ms', '40ms'], ['deployment.resources']],
    ['a comment and the layout', ['  send:', '\n\\* more\n      send:'], none, []],
    ['an invariant and the simulation', ['<= taken[f]', '< taken[f] + 1'], ['[2, 3]', '[2, 4]'], []],
  ])('after a change of %s', async (_, inSpec, inDeployment, expected) => {
    const [before, after] = [await agreedAfter(none, none), await agreedAfter(inSpec, inDeployment)];
    expect(Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name])).toEqual(expected);
  });

  it('stay as data directories have stored them', async () => {
    expect(await agreedAfter(none, none)).toMatchInlineSnapshot(`
      {
        "deployment.clients": "b1baad062138f17f",
        "deployment.constants": "311aeb73a0824f46",
        "deployment.processes": "b14d762fb431aae3",
        "deployment.resources": "5384cc91dc761aea",
        "spec:AFront": "fcf8f0e6017da7d6",
        "spec:AFront.take": "a467fc34ae380637",
        "spec:ASender": "1994484d38c82576",
        "spec:ASender.send": "1a8a9e4938fd80d2",
        "spec:AServer": "34c14fea6a679f1e",
        "spec:AServer.answer": "20822abc6b595f34",
        "spec:AServer.serve": "46cea684e0f47ce1",
        "spec:Count": "04c5754571f36429",
        "spec:Count.count": "663a50df697c3d91",
        "spec:Front": "d9d0f79d42d4b737",
        "spec:IsJob": "8569bf81fe7665c9",
        "spec:Length": "9c7f7a59a976a80d",
        "spec:Main": "1c1b2bef974fb0cd",
        "spec:Queue": "1ad74e7e9327bee3",
        "spec:Sender": "8addb6b7f9bf59b8",
        "spec:Server": "6133e3d6958179b2",
        "spec:input": "3cbd58889402bc6b",
        "spec:network": "b8459bf140afa2c0",
        "spec:output": "2faeb7859500190c",
        "spec:queues": "33fb2c94e005890f",
        "spec:received": "a4cee349bbd3ac25",
        "spec:taken": "a7a4be9918fa289e",
      }
    `);
  });
});
