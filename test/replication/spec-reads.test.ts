/** The spec of IronRSM: a read is answered by one moment between the question and the answer, and changes nothing. */
import { describe, expect, it } from 'vitest';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import { encodeCommand, type KvCommand, kv } from '../../src/replication/shared/applications/kv.js';
import { type RsmSpec, type RsmStep, rsmService } from '../../src/replication/spec.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { joined, type RsmMessage, rsmCodec } from '../../systems/ironrsm/shared/messages.js';

const replica = endPoint('10.0.0.1:7000');
const client = endPoint('10.0.0.9:9000');
const key = Buffer.from('k');
const service = rsmService({ replicas: [replica], app: kv, parameters: defaultParameters });

const valueWith = (command: KvCommand): Uint8Array => joined([encodeCommand(command)]);
const get = valueWith({ tag: 'get', key });
const set = (to: string): KvCommand => ({ tag: 'set', key, value: Buffer.from(to), when: 'always' });

const after = (from: RsmSpec, ...steps: readonly RsmStep[]): RsmSpec =>
  steps.reduce((s, step) => {
    const next = service.next(s, step);
    if (O.isNone(next)) throw new Error(`refused: ${step.tag}`);
    return next.value;
  }, from);

const open: RsmStep = { tag: 'open', client, token: 0, ordered: false, opener: '', instead: null };
const write = (seqno: number, to: string): RsmStep => ({
  ...{ tag: 'execute', client, session: 0, token: 0, seqno, until: 9, value: valueWith(set(to)) },
});
const ask: RsmStep = { tag: 'ask', client, reader: 5, number: 1 };

/** What `kv` answers to `command` where the key holds `held`. */
const told = (held: string | undefined, command: KvCommand = { tag: 'get', key }): Uint8Array => {
  const state = held === undefined ? kv.initial : kv.apply(kv.initial, encodeCommand(set(held)), 0).state;
  return joined([kv.apply(state, encodeCommand(command), 0).reply]);
};

/** Asked once 'b' had taken the place of 'a', before 'c' came. */
const asked = after(service.init, open, write(1, 'a'), write(2, 'b'), ask, write(3, 'c'));

const judged = (state: RsmSpec, value: Uint8Array | null, question = get, number = 1, spec = service) => {
  const sent = new SentPackets<RsmMessage>((m) => rsmCodec.encode(m));
  sent.add({ source: client, target: replica, message: { tag: 'read', reader: 5, number: 1, value: question } });
  const message: RsmMessage = { tag: 'answer', reader: 5, number, value };
  return spec.justifies(state, { source: replica, target: client, message }, sent);
};

const refused = (why: string) => ({ left: { code: 'REPLY_UNJUSTIFIED', evidence: { why } } });

describe('a read', () => {
  it('is answered from the state at its invocation, or a later state', () => {
    for (const held of ['b', 'c']) expect(judged(asked, told(held))).toEqual(E.right(undefined));
  });

  it('is not answered from an earlier state, or a state that never existed', () => {
    for (const held of [undefined, 'a', 'd'])
      expect(judged(asked, told(held))).toMatchObject(refused('no moment since the question has this answer'));
  });

  it('changes nothing', () => {
    const command: KvCommand = { tag: 'append', key, value: Buffer.from('x') };
    expect(judged(asked, told('c', command), valueWith(command))).toMatchObject(
      refused('no moment since the question has this answer'),
    );
  });

  it('leaves the history of confirmed results alone, which a logged request extends', () => {
    const app = { ...kv, recorded: (_, state) => ({ ...state, isRecorded: true }) };
    const confirmed = rsmService({ replicas: [replica], app, parameters: defaultParameters });
    expect(judged(asked, told('c'), get, 1, confirmed)).toEqual(E.right(undefined));
    expect(confirmed.next(asked, write(4, 'd')).value.app.isRecorded).toBe(true);
  });

  it('may be referred to the log, in a reply to its sender', () => {
    expect(judged(asked, null)).toEqual(E.right(undefined));
    for (const value of [null, told('c')])
      expect(judged(asked, value, get, 2)).toMatchObject(refused('the client did not ask this'));
  });

  it('is invoked only once, and by a client', () => {
    expect(service.next(asked, ask)).toEqual(O.none);
    expect(service.asked(ask, new SentPackets<RsmMessage>((m) => rsmCodec.encode(m)))).toMatchObject({
      left: { code: 'EXECUTED_UNASKED' },
    });
  });
});
