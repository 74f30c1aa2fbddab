/** The limits of sessions change through the log (README.md, "Configurations"). */
import { describe, expect, it } from 'vitest';
import { equalValues } from '../../src/refinement/values/index.js';
import { initMachine, ran } from '../../src/replication/protocol/machine.js';
import { changed } from '../../src/replication/protocol/membership.js';
import { folded, foldOfNothing } from '../../src/replication/refinement/history/fold.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { rsmService } from '../../src/replication/spec.js';
import { E, O } from '../../src/spec/prelude.js';
import {
  type Configuration,
  defaultParameters,
  firstLimits,
  type Limits,
} from '../../systems/ironrsm/shared/configuration.js';
import { batchCodec, type Message, type Request, rsmCodec } from '../../systems/ironrsm/shared/messages.js';
import { LoneReplica } from '../ironrsm/lone-replica.js';
import { clientAt, replicaAt } from '../ironrsm/recorder.js';

const administrator = clientAt(7);
const parameters = { ...defaultParameters, sessionsMax: 1 };
const configuration: Configuration = {
  ...{ replicas: [0, 1, 2].map(replicaAt), app: counter, parameters },
  administrators: [administrator],
};
const first = firstLimits(parameters);
const more: Limits = { ...first, sessionsMax: 2 };

const order = (limits: Limits | null, of = 1) =>
  ({ tag: 'change', configuration: of, add: null, remove: null, limits }) as const;
const open = (token: number): Request => ({ tag: 'open', client: clientAt(0), token, ordered: false, opener: '' });

describe('a command that changes the limits', () => {
  const { membership } = initMachine(configuration);

  it('starts a new configuration with the same members', () => {
    const after = changed(membership, order(more), 4);
    expect(after).toEqual({ ...membership, configuration: 2, since: 5, limits: more });
  });

  it('changes nothing if the limits are the same, or in another configuration', () => {
    expect(changed(membership, order(first), 4)).toBe(membership);
    expect(changed(membership, order(null), 4)).toBe(membership);
    expect(changed(membership, order(more, 2), 4)).toBe(membership);
  });

  it('is accepted only from an administrator', () => {
    const lone = new LoneReplica({}, undefined, undefined, { administrators: [administrator] });
    const { current } = lone.host.members;
    const wanted: Message<'change'> = order({ ...current.limits, sessionsMax: 7 });
    expect(lone.host.members.orderOf(clientAt(3), wanted)).toBeUndefined();
    expect(lone.host.members.orderOf(administrator, wanted)).toEqual(wanted);
    expect(lone.host.members.orderOf(administrator, order(current.limits))).toBeUndefined();
  });

  it('reaches other replicas through state transfer', () => {
    const lone = new LoneReplica({});
    const { executor, members } = lone.host;
    const { sessions: live } = executor;
    const record = { time: 0, uses: 0, nextSession: 0, sessions: [], done: [], first: 0, ended: [] };
    const membership = { ...members.current, configuration: 2, since: 3, limits: more };
    executor.install({ opn: 3, app: executor.app, sessions: { ...record, membership } });
    expect([live.limits, live.live.size]).toEqual([more, 0]);
  });

  it('cannot be sent with unusable limits', () => {
    expect(E.isRight(rsmCodec.decode(rsmCodec.encode(order(first))))).toBe(true);
    expect(() => rsmCodec.encode(order({ ...first, sessionsMax: 0 }))).toThrow(/whole number from 1/);
  });
});

describe('a batch that changes the limits', () => {
  const requests: readonly Request[] = [order(more), open(1), open(3)];
  const batch = { stamp: 5, requests };

  it('is executed with the old limits, and the next batch with the new limits', () => {
    const { machine, answers } = ran(configuration, initMachine(configuration), 0, batch);
    expect(answers.map(({ message }) => message.tag)).toEqual(['opened', 'noRoom']);
    const next = ran(configuration, machine, 1, { stamp: 6, requests: [open(3)] });
    expect(next.answers.map(({ message }) => message.tag)).toEqual(['opened']);
  });

  it('is a spec step that only an administrator can cause', () => {
    const { fold, taken } = folded(configuration, foldOfNothing(configuration), 0, batchCodec.encode(batch));
    expect(fold.membership.limits).toEqual(more);
    expect(taken.map(({ step }) => step.tag)).toEqual(['advance', 'open', 'limit']);
    const service = rsmService(configuration);
    const step = { tag: 'limit', limits: more } as const;
    const after = O.toNullable(service.next(service.init, step));
    expect(equalValues(after, { ...service.init, limits: more })).toBe(true);
    const sent = (source: typeof administrator) => ({
      from: (client: typeof administrator) =>
        client === source ? [{ source, target: replicaAt(0), message: order(more) }] : [],
    });
    const asked = (source: typeof administrator) => service.asked(step, sent(source) as never);
    expect(E.isRight(asked(administrator))).toBe(true);
    expect(E.isLeft(asked(clientAt(1)))).toBe(true);
  });
});
