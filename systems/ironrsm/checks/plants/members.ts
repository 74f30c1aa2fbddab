/** Bugs of configurations: which replicas count, in which lives, and from when on. */
import { host, hostFile, protocol, protocolFile, type RsmHunt, type RsmPlant, withoutFolds } from './places.js';

const planted = 'protocol and host';

/** Replicas lose their memory, and are let in again. */
const hunt: RsmHunt = { runs: 200, steps: 1000, faults: ['forget', 'loss', 'delay', 'reorder'] };

/** Members are added, removed and replaced. */
const changing: RsmHunt = { runs: 200, steps: 1000, changes: true, faults: ['loss', 'delay', 'reorder', 'partition'] };

/** Limits that change all the time, and sessions that come up against them. */
const limiting: RsmHunt = {
  ...changing,
  parameters: { sessionsMax: 2, sessionShare: 100, sessionIdleMs: 0, batchRequestsMax: 8, retainOpsMax: 1 },
  systemOptions: { limitsShare: 0.9 },
};

/** In the order of their numbers. */
export const memberPlants: readonly RsmPlant[] = [
  {
    id: 'R10',
    title: 'a wiped node rejoins under its old identity, even after catching up',
    seenIn: 'openraft FAQ',
    planted: 'the first state of a replica that comes back',
    checks: ['INV'],
    patches: [{ file: protocol('configurations'), find: '({ ...initial, life })', replace: 'initial' }],
    hunt,
  },
  {
    id: 'R18',
    title: 'a quorum of one configuration decides in the next: its votes still count there',
    seenIn: 'CCF, where quorums were taken over the union of two configurations',
    planted: `${planted}; the nearest relative`,
    checks: ['INV'],
    patches: [
      { file: protocol('configurations'), find: 'learner: { maxBal, slots: PersistentMap.empty() },', replace: '' },
      { file: hostFile, find: 'this.learner.enter(first);', replace: '' },
      // As host code, which asks members alone: an old vote may be that of one more.
      {
        file: protocol('learner'),
        find: 'sender !== indexOf(s)',
        replace: 'sender !== indexOf(s) && sender < s.executor.machine.membership.members.length',
      },
    ],
    hunt,
  },
  {
    id: 'R44',
    title: 'a change takes effect in a configuration that it was not asked in: of two that overlap both do',
    seenIn: 'raft-dev list, reconfiguration of one server before a no-op',
    planted: `${planted}; the nearest relative`,
    checks: ['INV'],
    patches: [
      {
        file: protocol('membership'),
        find: 'r.configuration !== configuration || configuration >=',
        replace: 'configuration >=',
      },
      {
        file: host('members'),
        find: 'request.configuration !== configuration || configuration ===',
        replace: 'configuration ===',
      },
      {
        file: host('members'),
        find: '.includes(source) && configuration === this.#current.configuration',
        replace: '.includes(source)',
      },
    ],
    hunt,
  },
  {
    id: 'M1',
    title: 'a replica votes in the place of a life before, whose promises it has forgotten',
    seenIn: 'Michael et al., DISC 2017',
    planted,
    checks: ['INV'],
    patches: [
      { file: protocol('acceptor'), find: 'isMember(s) && isCurrent', replace: 'isCurrent' },
      { file: host('acceptor'), find: 'this.#members.includeMe && this', replace: 'this' },
    ],
    hunt,
  },
  {
    id: 'M2',
    title: 'a replica votes in a configuration before it holds that the change was chosen',
    seenIn: 'none known; configurations invite it',
    planted,
    checks: ['INV'],
    patches: [
      { file: protocol('acceptor'), find: ' && isCurrent(s, ballot)', replace: '' },
      { file: host('acceptor'), find: ' && this.#members.hold(ballot)', replace: '' },
    ],
    hunt,
  },
  {
    id: 'M3',
    title:
      'an old and a new configuration both decide at one operation number: the new one begins with the change itself',
    seenIn: 'none known; stop-signs invite it',
    planted: `${planted}, without the invariants on folds`,
    checks: ['INV'],
    patches: [
      { file: protocol('membership'), find: 'since: opn + 1', replace: 'since: opn' },
      { file: host('members'), find: 'since: opn + 1', replace: 'since: opn' },
    ],
    hunt: { ...changing, ...withoutFolds },
  },
  {
    id: 'M4',
    title: 'the vote of a removed replica is counted',
    seenIn: 'none known; removal invites it',
    planted: `${planted}; proposals reach those that were removed, and these vote`,
    checks: ['INV'],
    patches: [
      {
        file: protocol('proposer'),
        find: "sends: toAll(s, { tag: '2a', ballot: p.ballot, opn, batch }) };",
        replace: `sends: [
            ...toAll(s, { tag: '2a', ballot: p.ballot, opn, batch }),
            ...membershipOf(s).former.map(({ address: to }) => packetTo(s, to, { tag: '2a', ballot: p.ballot, opn, batch })),
          ] };`,
      },
      {
        file: host('proposer'),
        find: "this.#scope.sendToAll({ tag: '2a', ballot: this.ballot, opn, batch });",
        replace: `this.#scope.sendToAll({ tag: '2a', ballot: this.ballot, opn, batch });
          for (const { address: to } of this.#executor.members.current.former)
            this.#scope.send(to, { tag: '2a', ballot: this.ballot, opn, batch });`,
      },
      { file: protocol('acceptor'), find: 'isMember(s) && isCurrent', replace: 'isCurrent' },
      { file: host('acceptor'), find: 'this.#members.includeMe && this', replace: 'this' },
      {
        file: protocolFile,
        find: "if (m.tag !== 'join' && m.tag !== 'heartbeat')",
        replace: `if (m.tag === '2b') return nothing(process2b(s, membershipOf(s).members.length, m));
          if (m.tag !== 'join' && m.tag !== 'heartbeat')`,
      },
      {
        file: hostFile,
        find: '#processOfOutsider(source, message) {',
        replace: `#processOfOutsider(source, message) {
          if (message.tag === '2b' && this.executor.awaits(message.opn) && this.members.hold(message.ballot))
            this.learner.on2b(this.members.current.members.length, message);`,
      },
    ],
    hunt: changing,
  },
  {
    id: 'M5',
    title: 'a new replica votes before it holds that the change which lets it in was chosen',
    seenIn: 'none known; joining invites it',
    planted,
    checks: ['INV'],
    patches: [
      { file: protocol('acceptor'), find: 'isMember(s) && isCurrent(s, ballot)', replace: 'true' },
      { file: host('acceptor'), find: 'this.#members.includeMe && this.#members.hold(ballot)', replace: 'true' },
    ],
    hunt: changing,
  },
  {
    id: 'M6',
    title: 'other limits count at once, and not from the next batch on: for the rest of the batch that orders them',
    seenIn: 'none known; parameters that change invite it',
    planted: `${planted}: the protocol looks them up for each request, and so does the host`,
    checks: ['INV'],
    patches: [
      {
        file: protocol('machine'),
        find: 'membership = changed(membership, r, opn);',
        replace: 'run.limit((membership = changed(membership, r, opn)).limits);',
      },
      {
        file: protocol('machine'),
        find: 'open({ client, token, ordered, opener }) {',
        replace: `limit(limits) { this.#parameters = { ...this.#parameters, ...limits }; }
          open({ client, token, ordered, opener }) {`,
      },
      {
        file: host('executor'),
        find: 'this.members.execute(request, this.opsComplete);',
        replace:
          '{ this.members.execute(request, this.opsComplete); this.sessions.limits = this.members.current.limits; }',
      },
    ],
    hunt: limiting,
  },
];
