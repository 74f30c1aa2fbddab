/** A rehearsal runs on the live state of one node, so a write to its bytes would make that node differ. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { handlers } from '../../src/define/transformers/index.js';
import { stateMachineParts } from '../../src/define/transformers/state-machine/parts.js';
import { service } from '../../src/index.js';
import { stackSlots } from '../../src/protocol/purity/call-stack.js';
import { storedAfter } from '../../src/protocol/purity/reloaded.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { overflowCommand } from '../../src/replication/service/commands.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { EvaluatingNode } from './evaluating-node.js';

beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined));
afterEach(() => void vi.restoreAllMocks());

const me = endPoint('10.0.0.1:7000');
const book = new TextEncoder().encode('book');
const hall = () => ({ seats: new Uint8Array(2) });

let runs = 0;

const booked = (state: ReturnType<typeof hall>) => {
  runs++;
  state.seats[0]++;
  return { ...state };
};

const hallService = () =>
  service({ name: 'hall', init: hall(), requests: { book: { apply: (s) => [booked(s), 'ok'] } } });

const expectUnchanged = (state: ReturnType<typeof hall>, rehearse: () => unknown): void => {
  runs = 0;
  rehearse();
  expect(runs).toBeGreaterThan(0);
  expect([...state.seats]).toEqual([0, 0]);
};

it.each([7, 8, 9])("an engine's rehearsal leaves the bytes unchanged under protocol version %i", (version) => {
  const application = serviceApplication(hallService());
  const app = application.upgraded(application.initial, version);
  // Version 9 would copy an initial state first.
  const live = { ...app, state: storedAfter(undefined, hall(), 'request') };
  expectUnchanged(live.state, () => overflowCommand(application.serviceCode(), live, [book], 0, stackSlots() - 4096));
});

it("a migration that writes to bytes leaves the leader's unchanged, and blocks the switch", () => {
  const from = hallService();
  const requests = { free: { apply: () => [hall(), 'ok'] } };
  const next = service({ name: 'hall', init: hall(), requests, upgrade: { from, migrate: booked } });
  const old = new EvaluatingNode(from).advance(100);
  const node = new EvaluatingNode(next, { from: old, build: { id: 2, sinceMs: 2 } });
  expectUnchanged(node.store.state, () => node.advance(500));
  expect([node.store.version, node.service.status.obstacle]).toEqual([1, expect.stringContaining('in place')]);
});

it('the trial of a request under raft or primaryBackup leaves the bytes unchanged', () => {
  const { machine } = stateMachineParts('raft', hallService(), () => undefined);
  const packet = { source: me, target: me, message: { tag: 'request', seqno: 1, body: book } };
  expectUnchanged(machine.initial, () => machine.serviceLimits.screen(machine.initial, packet));
});

it('the trial of onInput leaves the bytes unchanged', () => {
  const { parts } = handlers({ name: 'h', nodes: [1, 1], api: hallService(), init: hall, onInput: booked });
  const node = { ...parts.protocol.init({ nodes: [me], parameters: {} }, me), usage: { version: 6 } };
  const packet = { source: me, target: me, message: { tag: 'input', seqno: 1, input: { tag: 'book' } } };
  expectUnchanged(node.state, () => parts.versions.switchover.runningService(node).screen(packet));
});
