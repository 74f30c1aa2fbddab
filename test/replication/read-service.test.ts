/** What a node's judge asks the spec of answers that were given without the log. */
import { describe, expect, it } from 'vitest';
import { batchService } from '../../src/replication/refinement/service.js';
import { type AnyApplication, wholeState } from '../../src/replication/shared/application.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import { ironrsmProtocol, type Replica, type ReplicaStep } from '../../systems/ironrsm/protocol/protocol.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { joined, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';

const me = endPoint('10.0.0.1:7000');
const client = endPoint('10.0.0.9:9000');

/** Answers everything with `reply`, and changes nothing. */
const answering = (reply: () => number): AnyApplication => ({
  ...{ name: 'answering', initial: 0, apply: (state: unknown) => ({ state, reply: Uint8Array.of(reply()) }) },
  ...wholeState<unknown>(
    () => new Uint8Array(),
    () => E.right(0),
  ),
});

const configurationWith = (app: AnyApplication) => ({ replicas: [me], app, parameters: defaultParameters });

/** How a replica that is the whole cluster answers a read: the protocol's last step on the way. */
const answerOf = (app: AnyApplication) => {
  let state: Replica = ironrsmProtocol.init(configurationWith(app), me);
  const take = (step: ReplicaStep) => {
    const before = state;
    const next = ironrsmProtocol.step(state, step);
    if (O.isNone(next)) throw new Error(`${step.tag} is not enabled`);
    state = next.value.state;
    const { sends } = next.value;
    for (const packet of sends) if (packet.target === me) take({ tag: 'process', packet, timeMs: 0 });
    return { host: me, step, before, after: state, sends };
  };
  const message: RsmMessage = { tag: 'read', reader: 1, number: 1, value: joined([Uint8Array.of(1)]) };
  take({ tag: 'enterNewView', timeMs: 0 });
  take({ tag: 'enterPhase2' });
  take({ tag: 'process', packet: { source: client, target: me, message }, timeMs: 0 });
  take({ tag: 'beginRound' });
  return take({ tag: 'answerReads' });
};

const judge = batchService(configurationWith(answering(() => 1)));

describe("a node's spec check allows a reply", () => {
  it('that its own application gives', () => {
    expect(judge(answerOf(answering(() => 1)))).toEqual(E.right(undefined));
  });

  it('only with that value', () => {
    const right = answerOf(answering(() => 1));
    const value = joined([Uint8Array.of(2)]);
    const message: RsmMessage = { tag: 'answer', reader: 1, number: 1, value };
    expect(judge({ ...right, sends: [{ source: me, target: client, message }] })).toMatchObject({
      left: { code: 'NOT_AS_SPECIFIED' },
    });
  });

  it('only from a pure application', () => {
    let drawn = 1;
    expect(judge(answerOf(answering(() => ++drawn)))).toMatchObject({ left: { code: 'APPLICATION_DIFFERS' } });
  });
});
