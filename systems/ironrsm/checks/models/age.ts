/**
 * A model of the log's clock (README.md, "The log's clock"), with three replicas, no clock drift, and delayed
 * proposals. A client learns the log's time, sends a write r, and times out. Another write, w, is submitted later. The
 * log may still hold r or receive it late, but r must never take effect after w.
 */
import { type ActionModel, always, sometimes } from '../../../../src/checks/explorer/index.js';

/** A proposed batch. `o` stands for other clients' requests, which may arrive at any time. */
interface Proposal {
  readonly stamp: number;
  readonly value: 'o' | 'r' | 'w';
  readonly voters: readonly number[];
}

/** The deadline of r in the log's time, and when its client times out. */
interface Sent {
  readonly until: number;
  readonly givenUpAt: number;
}

/** All local clocks read `now`. Each estimate of the log's time is stored as an offset from it. */
export interface AgeState {
  readonly now: number;
  /** Each replica's offset. */
  readonly ahead: readonly number[];
  /** The leader's offset. */
  readonly leading: number;
  readonly proposal: Proposal | null;
  /** The client's offset, once it has learned the log's time. */
  readonly heard: number | null;
  readonly sent: Sent | null;
  /** The state's time, and the writes executed. */
  readonly time: number;
  readonly log: string;
}

/** The model's actions. */
export type AgeAction =
  | { readonly tag: 'tick' | 'hear' | 'send' }
  | { readonly tag: 'propose'; readonly value: Proposal['value'] }
  | { readonly tag: 'vote'; readonly replica: number }
  /** The first member of this quorum becomes the leader. */
  | { readonly tag: 'lead'; readonly members: readonly number[] };

const replicas = [0, 1, 2] as const;
const quorum = 2;

const actions = function* (): Iterable<AgeAction> {
  for (const tag of ['tick', 'hear', 'send'] as const) yield { tag };
  for (const value of ['o', 'r', 'w'] as const) yield { tag: 'propose', value };
  for (const replica of replicas) {
    yield { tag: 'vote', replica };
    for (const other of replicas) if (other !== replica) yield { tag: 'lead', members: [replica, other] };
  }
};

const proposed = (s: AgeState, value: Proposal['value']): AgeState | undefined => {
  const { now, leading, sent, log } = s;
  if (s.proposal !== null || log.length > 1) return undefined;
  if (value === 'r' && sent === null) return undefined;
  if (value === 'w' && (sent === null || now < sent.givenUpAt || log.includes('w'))) return undefined;
  return { ...s, proposal: { stamp: now + leading, value, voters: [] } };
};

const executed = (s: AgeState, { stamp, value }: Proposal): AgeState => {
  const time = Math.max(s.time, stamp);
  const runs = value === 'w' || (value === 'r' && !s.log.includes('r') && time < (s.sent as Sent).until);
  return { ...s, time, proposal: null, log: runs ? s.log + value : s.log };
};

const voted = (s: AgeState, replica: number): AgeState | undefined => {
  const { proposal, now } = s;
  if (proposal === null || proposal.voters.includes(replica)) return undefined;
  // A delayed proposal must not set the clock back.
  const ahead = s.ahead.with(replica, Math.max(s.ahead[replica] as number, proposal.stamp - now));
  const voters = [...proposal.voters, replica].sort();
  return voters.length < quorum
    ? { ...s, ahead, proposal: { ...proposal, voters } }
    : executed({ ...s, ahead }, proposal);
};

/** If any member of the quorum voted for the proposal, the new leader proposes it again with its original stamp. */
const led = (s: AgeState, members: readonly number[]): AgeState => {
  const leading = Math.max(...members.map((i) => s.ahead[i] as number));
  const { proposal } = s;
  const isKnown = proposal?.voters.some((i) => members.includes(i)) === true;
  return { ...s, leading, proposal: isKnown ? { ...proposal, voters: [] } : null };
};

const next =
  (timeout: number) =>
  (s: AgeState, action: AgeAction): AgeState | undefined => {
    const { now, heard } = s;
    switch (action.tag) {
      case 'tick':
        return { ...s, now: now + 1 };
      case 'hear':
        return heard === null ? { ...s, heard: s.time - now } : undefined;
      case 'send': {
        if (heard === null || s.sent !== null) return undefined;
        const givenUpAt = now + timeout;
        return { ...s, sent: { until: givenUpAt + heard, givenUpAt } };
      }
      case 'propose':
        return proposed(s, action.value);
      case 'vote':
        return voted(s, action.replica);
      case 'lead':
        return led(s, action.members);
    }
  };

/**
 * The client gives up after `timeout`, and the model runs until `end`. One replica starts with a stale estimate of the
 * log's time.
 */
export const ageModel = (timeout: number, end: number): ActionModel<AgeState, AgeAction> => ({
  name: `a request that is given up after ${timeout} of ${end} ms`,
  init: () => [{ now: 0, ahead: [0, 0, -end], leading: 0, proposal: null, heard: null, sent: null, time: 0, log: '' }],
  actions,
  next: next(timeout),
  within: ({ now }) => now <= end,
  properties: [
    always<AgeState>('an abandoned request never takes effect after a later request', ({ log }) => log !== 'wr'),
    sometimes<AgeState>('it took effect before', ({ log }) => log === 'rw'),
    sometimes<AgeState>('it comes too late', ({ proposal, sent, time, log }) => {
      return log === 'w' && proposal?.value === 'r' && sent !== null && time >= sent.until;
    }),
  ],
  showAction: (action) => `${action.tag}(${Object.values(action).slice(1).join(', ')})`,
  show: ({ now, time, log, leading }) => `${now} ms: log "${log}", time ${time}, the leader's ${now + leading}`,
});
