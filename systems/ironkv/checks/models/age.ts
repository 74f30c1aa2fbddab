/**
 * A model of request deadlines (README.md, "An abandoned request never executes late"). A key moves between two hosts.
 * A client learns their times, repeatedly sends a write r to both, and gives up. Another write, w, follows, and r must
 * never take effect after it. All clocks run at the same rate. Replies, requests and the key can all be delayed.
 */
import { type ActionModel, always, sometimes } from '../../../../src/checks/explorer/index.js';

/** The model's state. Each array has one entry per host. */
export interface AgeState {
  /** The client's clock. */
  readonly now: number;
  /** How far each host's clock is ahead of the client's. `heard` is the client's estimate, or null without one. */
  readonly ahead: readonly number[];
  readonly heard: readonly (number | null)[];
  /** The key's owner, or null while it is in transit. */
  readonly owner: number | null;
  /** When the client gives up on r, or null until r is issued. */
  readonly givenUpAt: number | null;
  /** The latest `until` among the copies of r sent to each host. */
  readonly copies: readonly (number | null)[];
  /** The writes executed. */
  readonly log: string;
}

/** The model's actions. */
export type AgeAction =
  | { readonly tag: 'tick' | 'ask' | 'write' | 'move' | 'accept' }
  /** A reply arrives after a delay of `ms`. */
  | { readonly tag: 'hear'; readonly host: number; readonly ms: number }
  | { readonly tag: 'send' | 'execute'; readonly host: number };

const actions = function* (): Iterable<AgeAction> {
  for (const tag of ['tick', 'ask', 'write', 'move', 'accept'] as const) yield { tag };
  for (const host of [0, 1]) {
    for (const ms of [0, 1]) yield { tag: 'hear', host, ms };
    for (const tag of ['send', 'execute'] as const) yield { tag, host };
  }
};

const sent = (s: AgeState, host: number): AgeState | undefined => {
  const { now, givenUpAt, heard } = s;
  const ahead = heard[host] ?? null;
  if (givenUpAt === null || now >= givenUpAt || ahead === null) return undefined;
  const until = givenUpAt + ahead;
  return { ...s, copies: s.copies.with(host, Math.max(until, s.copies[host] ?? until)) };
};

const executed = (s: AgeState, host: number): AgeState | undefined => {
  const until = s.copies[host] ?? null;
  if (s.owner !== host || until === null || s.log.includes('r')) return undefined;
  const time = s.now + (s.ahead[host] as number);
  return time < until ? { ...s, log: `${s.log}r` } : undefined;
};

const written = (s: AgeState): AgeState | undefined => {
  const { now, owner, givenUpAt, log } = s;
  if (owner === null || givenUpAt === null || now < givenUpAt || log.includes('w')) return undefined;
  return { ...s, log: `${log}w` };
};

const next =
  (timeout: number) =>
  (s: AgeState, action: AgeAction): AgeState | undefined => {
    switch (action.tag) {
      case 'tick':
        return { ...s, now: s.now + 1 };
      case 'hear':
        return { ...s, heard: s.heard.with(action.host, (s.ahead[action.host] as number) - action.ms) };
      case 'ask':
        return s.givenUpAt === null ? { ...s, givenUpAt: s.now + timeout } : undefined;
      case 'send':
        return sent(s, action.host);
      case 'execute':
        return executed(s, action.host);
      case 'write':
        return written(s);
      case 'move':
        return s.owner === 0 ? { ...s, owner: null } : undefined;
      case 'accept':
        return s.owner === null ? { ...s, owner: 1 } : undefined;
    }
  };

const initial = (ahead: readonly number[]): AgeState => ({
  ...{ now: 0, ahead, heard: [null, null], owner: 0, givenUpAt: null, copies: [null, null], log: '' },
});

/** The client gives up after `timeout`, and the model runs until time `end`. Either host's clock may be ahead. */
export const ageModel = (timeout: number, end: number): ActionModel<AgeState, AgeAction> => ({
  name: `a write to a key that moves, given up after ${timeout} of ${end} ms`,
  init: () => [initial([0, 0]), initial([2, 0]), initial([0, 2])],
  actions,
  next: next(timeout),
  within: ({ now }) => now <= end,
  properties: [
    always<AgeState>('an abandoned request never takes effect after a later request', ({ log }) => log !== 'wr'),
    sometimes<AgeState>(
      'it took effect before, at the host that the key moved to',
      (s) => s.log === 'r' && s.owner === 1,
    ),
    sometimes<AgeState>('a copy comes too late', ({ log, owner, copies }) => {
      return log === 'w' && owner !== null && (copies[owner] ?? null) !== null;
    }),
  ],
  showAction: (action) => `${action.tag}(${Object.values(action).slice(1).join(', ')})`,
  show: ({ now, ahead, owner, copies, log }) => {
    const clocks = ahead.map((ms) => now + ms).join(' and ');
    const until = copies.map((latest) => latest ?? 'none').join(' and ');
    return `${now} ms: log "${log}", the key at ${owner ?? 'neither'}, clocks ${clocks}, copies until ${until}`;
  },
});
