/** Requests of the wrong type, and deployment sections that YAML reads differently from their authors. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { operationsOf } from '../../src/cluster/registry/operations.js';
import { S, service } from '../../src/index.js';
import { parseYaml } from '../../src/platform/text/yaml.js';
import { E } from '../../src/spec/prelude.js';
import { resultIn } from '../../src/tla/mpcal/clients.js';
import { ClientsHost } from '../../src/tla/mpcal/resources/clients/host.js';
import { sessionsMax } from '../../src/tla/mpcal/resources/clients/settings.js';
import { mismatch } from '../../src/tla/mpcal/values/index.js';
import { raft } from '../../systems/raft/transformer.js';
import { client, constantsOf, JudgedCluster, systemWith } from './judged-cluster.js';

const adding = 'r := requests; n := n + r.amount; replies := n;';
const typed = 'add: { arguments: [amount], types: { amount: Nat } }';

/** The text `more` starts in line 6 of the configuration. */
const counter = (body: string, requests: string, more = '', file?: string) =>
  systemWith(
    `---- MODULE spec ----
EXTENDS Naturals, Sequences
CONSTANT C
Limit == 9
(* --mpcal spec {
  archetype A(ref requests, ref replies) variables n = 0, r; { loop: while (TRUE) { ${body} } }
  variables input, output;
  process (P = 1) == instance A(ref input, ref output);
} *)
====`,
    `deployment:
  processes: { P: 1 }
  resources: { requests: input, replies: output }
  clients: { sessions: node, requests: { ${requests} } }
${more}`,
    file,
  );

describe.each(['host', 'protocol'] as const)('a node that runs its %s', (runner) => {
  it('does not execute the retry of an evicted client again, and still serves its next request', async () => {
    const cluster = await JudgedCluster.start(await counter(adding, typed), 1, runner);
    const add = (session: number, seqno: number, amount: string) => {
      cluster.post(client, 1, { tag: 'request', session, seqno, name: 'add', args: [amount] });
      cluster.run();
      return cluster.results.at(-1);
    };
    expect([add(0, 7, '1'), add(0, 7, '1')]).toEqual(['1', '1']);
    for (let session = 1; session <= sessionsMax; session++) add(session, 1, '0');
    expect(resultIn(add(0, 7, '1'))).toEqual({ error: expect.stringMatching(/^SESSION_EXPIRED: .*unknown/) });
    expect([add(0, 8, '1'), add(0, 8, '1')]).toEqual(['2', '2']);
  });

  it.each([
    ['loop', adding],
    ['sum', 'r := requests; bump: n := n + 1; sum: n := (n - 1) + r.amount; replies := n;'],
    [
      'sum',
      'either { await FALSE } or { r := requests }; sum: either { await FALSE } or { n := n + r.amount }; replies := n;',
    ],
  ])('answers a request that fails in the label %s with an error, and goes on', async (label, body) => {
    const cluster = await JudgedCluster.start(await counter(body, `${typed}, text: [amount]`), 1, runner);
    const requests = [
      [1, 'add', '2'],
      [2, 'text', 'x'],
      [2, 'text', 'x'],
      [3, 'add', 'x'],
      [4, 'add', '-1'],
      [5, 'add', '3'],
    ] as const;
    for (const [seqno, name, amount] of requests) {
      cluster.request(seqno, name, amount);
      cluster.run();
    }
    const rejected = {
      error: `BAD_REQUEST: the spec cannot evaluate the label ${label} for this request: found "x"; expected an integer`,
    };
    const refused = ['x', '-1'].map((word) => ({ error: `BAD_REQUEST: found "${word}"; expected amount \\in Nat` }));
    expect(cluster.results.map(resultIn)).toEqual([2, rejected, rejected, ...refused, 5]);
  });
});

/** The first process passes each request through a mailbox to a worker on the last node. */
const forwarding = (work: string) =>
  systemWith(
    `---- MODULE spec ----
EXTENDS Naturals, Sequences, TLC
(* --mpcal spec {
  mapping macro Link {
    read { await Len($variable) > 0; with (m = Head($variable)) { $variable := Tail($variable); yield m; } }
    write { yield Append($variable, $value); }
  }
  archetype Front(ref requests, ref replies, ref net[_]) variables r; {
    take: while (TRUE) {
      r := requests; net[2] := r;
      answer: with (m = net[1]) { replies := IF r.op = "late" THEN m + r.word ELSE m; }
    }
  }
  archetype Worker(ref net[_]) variables n = 0, q, f = [k \\in {"a"} |-> 5]; {
    work: while (TRUE) {
      q := net[2];
      if (q.op = "bump") { n := n + 1; } else if (q.op = "use") { ${work} };
      done: net[1] := n;
    }
  }
  variables input, output, network = [i \\in 1..2 |-> <<>>];
  process (F = 1) == instance Front(ref input, ref output, ref network[_]) mapping network[_] via Link;
  process (W = 2) == instance Worker(ref network[_]) mapping network[_] via Link;
} *)
====`,
    `deployment:
  processes: { F: 1, W: NodeCount }
  resources: { requests: input, replies: output, net: mailbox }
  clients: { sessions: node, requests: { bump: [word], use: [word], late: [word] } }`,
  );

describe.each([
  ['host', 2],
  ['protocol', 1],
] as const)('an argument without a type, run by the %s of %i nodes,', (runner, nodes) => {
  const resultsOf = async (work: string, requests: string): Promise<unknown[]> => {
    const cluster = await JudgedCluster.start(await forwarding(work), nodes, runner);
    for (const [i, request] of requests.split(', ').entries()) {
      cluster.request(i + 1, ...(request.split(' ') as [string, string]));
      cluster.run();
    }
    return cluster.results.map(resultIn);
  };
  const bad = { error: expect.stringMatching(/^BAD_REQUEST: the argument word is a string, .*"x"/) };

  it.each([
    ['is refused if another process computes with it', 'n := n + q.word;', 'use x, bump x', [bad, 1]],
    ['is refused if that follows another read', 'skip;', 'late x, bump x', [bad, 1]],
    ['is refused if that takes an earlier request', 'if (n > 0) { n := n * q.word; }', 'bump x, use x', [1, bad]],
    [
      'is refused unless the spec knows it',
      'n := IF q.word = "all" THEN 9 ELSE q.word - 1;',
      'use x, use all',
      [bad, 9],
    ],
    ['is refused outside a fixed domain', 'n := f[q.word];', 'use x, use a', [bad, 5]],
    [
      'is accepted if a later state can have it as a key',
      'if (n = 2) { f := f @@ (q.word :> 7) }; get: n := f[q.word];',
      'bump x, bump x, use x',
      [1, 2, 7],
    ],
  ])('%s', async (_, work, requests, results) => {
    expect(await resultsOf(work, requests)).toEqual(results);
  });

  it.each([
    ['assert q.word = "a";', 'the assertion'],
    ['n := n + "bug";', 'found "bug"'],
  ])('does not hide the failure of %s', async (work, words) => {
    await expect(resultsOf(work, 'use x')).rejects.toThrow(words);
  });
});

it('the judge refuses a host that rejects a valid request', async () => {
  const cluster = await JudgedCluster.start(await counter(adding, typed), 1);
  const write = vi.spyOn(ClientsHost.prototype, 'write').mockImplementation(() => mismatch(1, 'a bug'));
  onTestFinished(() => write.mockRestore());
  cluster.request(1, 'add', '2');
  expect(() => cluster.run()).toThrow(/"code":/);
  expect(cluster.results).toEqual([]);
});

describe('a deployment section', () => {
  const warningsOf = async (more: string, requests = typed) => (await counter(adding, requests, more)).warnings?.(1);
  const constant = (text: string): string => `  constants:\n    C: ${text}`;

  it.each([
    ['"1234"', 'removes the quotes'],
    ["'2024-01-01'", 'removes the quotes'],
    ['"C"', 'removes the quotes'],
    ['007', 'as the number 7'],
    ['1e3', 'as the number 1000'],
    ['NodeCount # 1', 'as a comment'],
    ['1 # Limit # a real comment', 'as a comment'],
    ['>\n      1 \\* one\n      + 2', 'joins these lines'],
    ['"1 +\\t2"', 'backslash'],
  ])('with the constant %s gets a warning with its line', async (text, words) => {
    expect(await warningsOf(constant(text))).toEqual([expect.stringMatching(`cluster.yaml:7: .*${words}`)]);
  });

  it.each([
    '1234',
    `'"1234"'`,
    '!!str 1234',
    '3 # replicas',
    '3 # 3 is enough',
    "'1 # 2'",
    '"{1, 2}"',
    '|\n      1 \\* one\n      + 2',
  ])('with the constant %s gets none', async (text) => {
    expect(await warningsOf(constant(text))).toEqual([]);
  });

  it('gets a warning for a node id that is another position, and for a number that has no type', async () => {
    expect(await warningsOf('nodes: [{ id: 0 }, { id: 1 }]', 'add: [amount]')).toEqual([
      expect.stringContaining('write 2 for the node whose id is 1'),
      expect.stringContaining('types: { amount: Nat }'),
    ]);
  });

  it.each([
    [constant('"hello"'), `write '"hello"' for a string`],
    ['  invariants:\n    - IF n # 1 THEN TRUE ELSE FALSE', 'as a comment'],
  ])('names the cause of the error in %s', async (more, words) => {
    await expect(counter(adding, typed, more).then((system) => constantsOf(system, 1))).rejects.toThrow(words);
  });

  it("names no cause from another line, even if the file's name resembles a line number", async () => {
    const loading = counter(adding, typed, `${constant('007')}\n  unknownKey: 1`, 'at-12:30:00.yaml');
    await expect(loading).rejects.toThrow(/^[^\n]*unknownKey: unknown key[^\n]*$/);
  });
});

it("only a deployed spec's BAD_REQUEST is a bad argument, and a service's is a refusal", async () => {
  const ask = async () => E.right({ error: 'BAD_REQUEST: no amount' });
  const failureFrom = async (system) => (await (await operationsOf(system)).add.run({ ask, args: ['1'] })).failure;
  const bank = service({ name: 'bank', init: 0, requests: { add: { args: { n: S.nat }, apply: (n) => [n, 'ok'] } } });
  expect(await failureFrom(await counter(adding, typed))).toMatchObject({ tag: 'BadArgument', known: 'not executed' });
  expect(await failureFrom(raft(bank))).toMatchObject({ tag: 'Refused' });
});

it.each([
  ['```yaml\na: 1\n```', 'Markdown fence'],
  ['a:\u00a01\nb: 2', 'no-break space'],
  ['address: [::1]:7001', 'in quotes: "[::1]:7001"'],
  ['nodes:\n  - { id: a, address: [fd00::1]:7001 }', 'in quotes: "[fd00::1]:7001"'],
  ['administrators:\n  - [::1]:7100\n', 'in quotes: "[::1]:7100"'],
  ['administrators: [[::1]:7100]', 'in quotes: "[::1]:7100"'],
  ['a: "x \\in S"', 'use single quotes'],
  ['a: { accepts: message # 1 }\nb: 1', 'starts a comment'],
])('the YAML error in %j names its cause', (text, words) => {
  expect(() => parseYaml(text)).toThrow(words);
});
