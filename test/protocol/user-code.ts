/** One function from state to state, in each form in which a user's code runs. */

import { handlers } from '../../src/define/transformers/index.js';
import { stateMachineParts } from '../../src/define/transformers/state-machine/parts.js';
import { messagesOf, service } from '../../src/index.js';
import { actionsOf, protocolOf } from '../../src/protocol/actions.js';
import { withResultHistory } from '../../src/replication/confirmed-application.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { O } from '../../src/spec/prelude.js';

/** `state` is what the framework keeps, and `own` the user's part of it. */
interface Stage<S> {
  readonly state: unknown;
  readonly own?: S;
  readonly reply?: string;
}

interface Form<S> {
  readonly first: Stage<S>;
  readonly next: (before: Stage<S>) => Stage<S>;
}

const me = endPoint('10.0.0.1:7000');
const place = { nodes: [me], parameters: {} };
const go = new TextEncoder().encode('go');

const ofProtocol = <S>(protocol, tag: string, ownIn: (state) => S, more = {}): Form<S> => ({
  first: { state: { ...protocol.init(place, me), ...more } },
  next: (before) => {
    const step = { tag, packet: { source: me, target: me, message: { tag: 'go' } }, timeMs: 0 };
    const { state } = O.toUndefined(protocol.step(before.state, step));
    return { state, own: ownIn(state) };
  },
});

const ofApply = <S>(initial: unknown, apply, ownIn = (state): S => state): Form<S> => ({
  first: { state: initial },
  next: (before) => {
    const { state, reply } = apply(before.state, go, 0);
    return { state, own: ownIn(state), reply: Buffer.from(reply).toString() };
  },
});

/** The last protocol versions of each release. */
const versionsIn = {
  '0.7.0': { service: 4, machine: 1, engine: 7 },
  '0.8.0': { service: 5, machine: 2, engine: 8 },
  current: { service: 6, machine: 3, engine: 9 },
};

/** The forms that have protocol versions run under the last one of `release`. */
export const formsOf = <S>(
  init: () => S,
  change: (s: S) => S,
  release: keyof typeof versionsIn = 'current',
): Record<string, Form<S>> => {
  const versions = versionsIn[release];
  const isEarlier = release === '0.7.0';
  const usage = { version: versions.service };
  const api = service({ name: 's', init: init(), requests: { go: { apply: (s: S) => [change(s), 'ok'] } } });
  const handling = (more = {}) =>
    handlers({ name: 'h', nodes: [1, 1], messages: messagesOf({ go: {} }), init, onMessage: change, ...more }).parts
      .protocol;
  const action = actionsOf<S, { tag: 'go' }>().on('go', (s) => ({ state: change(s), sends: [] }));
  const given = { name: 'm', initial: init(), apply: (s: S) => ({ state: change(s), reply: go }) };
  const { machine } = stateMachineParts('raft', given, () => undefined);
  const served = stateMachineParts('raft', api, () => undefined).machine;
  const bytes = withResultHistory(heldToContract(given as never));
  const engine = serviceApplication(api);
  return {
    handler: ofProtocol(handling(), 'message', ({ state }) => state),
    'handler with api': ofProtocol(handling({ api, onInput: (s: S) => s }), 'message', ({ state }) => state, { usage }),
    action: ofProtocol(protocolOf('p', init, { go: action }), 'go', (state) => state),
    'state machine': ofApply(
      given.initial,
      isEarlier
        ? machine.apply
        : (...all) => machine.serviceLimits.apply(versions.machine > 2 ? { version: versions.machine } : {}, ...all),
    ),
    application: ofApply(
      bytes.command(bytes.upgraded(bytes.initial, versions.engine), historyCommand(!isEarlier), 0),
      bytes.apply,
      (app) => bytes.restoredService(app).right,
    ),
    service: ofApply(served.initial, (...all) => served.serviceLimits.apply(usage, ...all)),
    'service on an engine': ofApply(
      engine.upgraded(engine.initial, versions.engine),
      engine.apply,
      ({ state }) => state,
    ),
  };
};
