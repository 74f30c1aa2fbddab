/** What `replicated` refuses, and the guards of a member's protocol. */
import { describe, expect, it } from 'vitest';
import { bootSource, E, type EndPoint, endPoint, groupAddress, O } from '../../src/protocol/index.js';
import { ironkvReplicated } from '../../systems/ironkv/replicated/system.js';
import { lock } from '../../systems/lock/system.js';
import { lockServ } from '../../systems/lockserv/system.js';
import { replicated } from '../../systems/raft/index.js';
import type { ReplicatedMessage } from '../../systems/raft/shared/groups/messages.js';

const [a, b, added, administrator, outsider] = [1, 2, 3, 8, 9].map((i) => endPoint(`10.0.0.${i}:7000`)) as [
  EndPoint,
  EndPoint,
  EndPoint,
  EndPoint,
  EndPoint,
];

const nodes = [
  { id: 'a', address: a, group: 'one' },
  { id: 'b', address: b, group: 'two' },
  { id: 'c', address: added, group: 'new', joined: true },
];
const cluster = { nodes, application: undefined, administrators: [administrator], parameters: {} };
const { protocol, constants: constantsOf } = ironkvReplicated.parts;

/** A node that runs the protocol by itself. A group of one commits at once. */
class Member {
  state: ReturnType<typeof protocol.init>;
  nowMs = 0;

  constructor(me: EndPoint) {
    const constants = constantsOf(cluster);
    if (E.isLeft(constants)) throw new Error(constants.left.join());
    this.state = protocol.init(constants.right, me);
    this.receive(bootSource, { tag: 'boot', seed: 1 });
  }

  /** Consumes a message, takes all enabled actions, and returns the messages that they send. */
  receive(source: EndPoint, message: object): readonly ReplicatedMessage[] {
    const sent: ReplicatedMessage[] = [];
    const packet = { source, target: this.state.me, message: message as ReplicatedMessage };
    const take = (consumed?: typeof packet): boolean =>
      protocol
        .namesFor(consumed)
        .flatMap((name) => protocol.stepsFor(name, this.state, consumed, this.nowMs))
        .some((step) => {
          const next = O.toUndefined(protocol.step(this.state, step));
          this.state = next?.state ?? this.state;
          sent.push(...(next?.sends.map((one) => one.message) ?? []));
          return next !== undefined;
        });
    take(packet);
    while (take());
    return sent;
  }

  /** The outcome of a command of session 0. */
  ask(seqno: number, command: object): unknown {
    const session = { number: 0, nonce: 0 };
    const request = { tag: 'request', session, seqno, floor: seqno, until: 1e9, ordered: false, command };
    return (this.receive(outsider, request).at(-1) as { readonly outcome?: unknown }).outcome;
  }
}

const [key, value] = [Uint8Array.of(107), Uint8Array.of(118)];

describe('replicated(system)', () => {
  it('names the result after the system, and makes the inner parameters cluster-wide', () => {
    expect(replicated(lock).name).toBe('lock-replicated');
    expect(ironkvReplicated.parameters.delegateKeysMax).not.toContain('own');
    expect(ironkvReplicated.parameters.electionTimeoutMs).toContain('own');
  });

  it.each<[string, () => unknown]>([
    ['replicated needs a system: pass', () => replicated({} as never)],
    ['but lockserv does not claim that: wrap it in reliable first', () => replicated(lockServ)],
    ['lock-replicated is already replicated', () => replicated(replicated(lock))],
    ['lock has no action "sleep" that consumes no packet', () => replicated(lock, { chosen: ['sleep'] })],
  ])('refuses with "%s"', (message, make) => {
    expect(make).toThrow(message);
  });

  it.each<[string, object]>([
    ['node d has no group', { nodes: [...nodes, { id: 'd', address: outsider }] }],
    ['cannot be both a node and an administrator', { administrators: [a] }],
    ['must be at least twice heartbeatPeriodMs', { parameters: { electionTimeoutMs: 100 } }],
    ['resendMs (3000) must not exceed resendMsMax', { parameters: { resendMs: 3000 } }],
  ])('refuses a cluster with "%s"', (message, changed) => {
    expect(constantsOf({ ...cluster, ...changed })).toMatchObject({ left: [expect.stringContaining(message)] });
  });
});

describe('a member', () => {
  it('answers a read without an entry, until the key has expired on the log clock', () => {
    const member = new Member(a);
    member.ask(0, { tag: 'setWithTtl', key, value, when: 'always', ttlMs: 50 });
    const { last } = member.state.raft.log;
    member.nowMs = 40;
    expect(member.ask(1, { tag: 'ttl', key })).toMatchObject({ present: true, endsInMs: 10 });
    expect(member.state.raft.log.last).toBe(last);
    member.nowMs = 50;
    expect(member.ask(2, { tag: 'get', key })).toMatchObject({ value: null });
    expect(member.state.raft.log.last).toBeGreaterThan(last);
    expect(member.state.machine.inner.table.size).toBe(0);
  });

  it.each<[string, EndPoint, string, number]>([
    ['a member of the sending group', b, 'one', 1],
    ['another node', outsider, 'one', 0],
    ['a member, for another group', b, 'new', 0],
  ])('logs a relayed packet from %s only if both groups are right', (_, source, to, entries) => {
    const member = new Member(a);
    const { last } = member.state.raft.log;
    const message = { tag: 'ack', seqno: 1 };
    member.receive(source, { tag: 'relay', from: groupAddress('two'), to: groupAddress(to), message });
    expect(member.state.raft.log.last - last).toBe(entries);
  });

  it.each<[string, EndPoint, number, string]>([
    ['an administrator who names its incarnation', administrator, 0, 'leader'],
    ['an administrator who names another incarnation', administrator, 7, 'follower'],
    ['anyone else', outsider, 0, 'follower'],
  ])('of a new group, asked to found it by %s', (_, source, life, role) => {
    const member = new Member(added);
    member.receive(source, { tag: 'groupFound', life, key: '' });
    expect(member.state.raft.role).toBe(role);
  });

  it.each<[string, EndPoint, object]>([
    ['from a client', outsider, { configuration: 0, add: { address: outsider, key: '' }, remove: null }],
    ['of an old configuration', administrator, { configuration: 5, add: { address: outsider, key: '' }, remove: null }],
    ["that adds another group's node", administrator, { configuration: 0, add: { address: b, key: '' }, remove: null }],
    ['that removes the last voter', administrator, { configuration: 0, add: null, remove: a }],
  ])('ignores a change %s', (_, source, change) => {
    const member = new Member(a);
    member.receive(source, { tag: 'groupChange', ...change });
    expect(member.state.raft.configs).toMatchObject([{ index: 0 }]);
  });

  it('introduces its group after a change, and another group then accepts the new member', () => {
    const [one, two] = [new Member(a), new Member(b)];
    const change = { tag: 'groupChange', configuration: 0, add: { address: outsider, key: '' }, remove: null };
    const introduction = one.receive(administrator, change).find(({ tag }) => tag === 'groupIntroduce') as object;
    two.receive(outsider, introduction);
    expect(two.state.machine.directory).toEqual([]);
    two.receive(a, introduction);
    const [acknowledgement] = two.receive(outsider, introduction);
    one.receive(b, acknowledgement as object);
    expect(one.state.introductions.acknowledged).toEqual(['two']);
  });
});
