/** A trace shows what caused each change. */
import { expect, it } from 'vitest';
import { likes } from '../../../examples/likes.js';
import { shownIn } from '../../../src/checks/counterexamples/counterexample-results.js';
import { LastChanges } from '../../../src/checks/counterexamples/last-changes.js';
import { type ExecutedStep, execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { stranger } from '../../../src/checks/simulator/users/environment.js';
import { traceOf } from '../../../src/cli/commands/simulate/violation-report.js';
import type { TypesOf } from '../../../src/define/define-system.js';
import { everyPacket } from '../../../src/refinement/cluster/cluster.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { versionSource } from '../../../src/spec/version-source.js';

type Types = TypesOf<typeof likes>;
type Input = readonly [EndPoint, Types['message']];

const correct = await likes.simulated();
const [node, client] = [endPoint('10.0.0.1:7000'), endPoint('10.0.1.1:9000')];
const hosts = [node, endPoint('10.0.0.2:7000')];
const cluster = { hosts, constants: { nodes: hosts, parameters: {} } };
const like = (seqno: number): Input => [client, { tag: 'input', seqno, input: { tag: 'like' } }];
const fromRuntime = (seqno: number): Input => [versionSource, { tag: 'redirect', seqno, leader: versionSource }];

const run = (inputs: readonly (readonly Input[])[], system = correct) => {
  const { encode } = system.definition.refinement.codec;
  const received = ([source, message]: Input) => ({ source, bytes: encode(message) });
  const schedule = inputs.map((packets, id) => ({ id, node, timeMs: 0, receives: packets.map(received) }));
  const steps: ExecutedStep<Types>[] = [];
  const { found } = execute(system, cluster, schedule, { onStep: (step) => steps.push(step) });
  return { steps, text: traceOf({ ...shownIn(system, cluster, steps), window: undefined, found }).trace.join('\n') };
};

it('each packet of a step comes with its own effect', () => {
  expect(run([[like(1), like(2)]]).text).toMatch(
    /seqno: 1.*state = \[1, 0\].*then: input.*seqno: 2.*state = \[2, 0\]/s,
  );
});

it("the runtime's inputs have their own names", () => {
  const { text } = run([[fromRuntime(2)], [fromRuntime(5000)]]);
  expect(text).toMatch(/the switch to protocol version 2 from runtime.*a memory quota of 5000 bytes/s);
  expect(text).not.toMatch(/redirect|replyAgain/);
});

it('a request stays among the causes of a stall after many other changes', () => {
  const { steps } = run([[like(1)], ...Array.from({ length: 30 }, (_, i) => [fromRuntime(2 + i)])]);
  const last = new LastChanges<Types>(hosts);
  for (const step of steps) last.add(step);
  expect(last.changes.slice(0, 2).map(({ number }) => number)).toEqual([1, 26]);
});

it('a forged packet that breaks a rule is shown', async () => {
  const model: typeof correct.model = (constants) => ({
    ...correct.model(constants),
    invariants: [everyPacket('nodes gossip', '', 'gossip', ({ source }) => (source === stranger ? {} : undefined))],
  });
  const trusting = { ...correct, model };
  expect(run([[[stranger, { tag: 'gossip', counts: [7] }]]], trusting).text).toContain('[7]} from intruder');
  const options = { seed: 1, steps: 3000, nodes: 2, faults: ['stranger'], strengths: { stranger: 1 } } as const;
  expect((await simulate(trusting, options)).found?.evidence.sentFromOutside).toMatch(/ -> .*gossip/);
});
