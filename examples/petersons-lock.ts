/**
 * A model of Peterson's lock for two processes (1981), with shared variables and no network. Check it with
 * `ironkeel explore`, then remove the update of `turn` to see it fail.
 */
import { type ActionModel, always, leadsTo, noDeadlock, sometimes } from 'ironkeel/checks';

type Process = 0 | 1;

interface Peterson {
  /** The program counter of each process. */
  readonly at: readonly ['idle' | 'wants' | 'waits' | 'critical', 'idle' | 'wants' | 'waits' | 'critical'];
  readonly flag: readonly [boolean, boolean];
  /** The process that goes first if both want the lock. */
  readonly turn: Process;
}

/** An action is a value. Weak fairness applies separately to actions that differ in any field. */
type Action = { readonly tag: 'ask' | 'yield' | 'enter' | 'leave'; readonly process: Process };

const set = <T>(pair: readonly [T, T], i: Process, item: T): readonly [T, T] =>
  i === 0 ? [item, pair[1]] : [pair[0], item];

const next = (s: Peterson, { tag, process: i }: Action): Peterson | undefined => {
  const other: Process = i === 0 ? 1 : 0;
  switch (tag) {
    case 'ask':
      return s.at[i] === 'idle' ? { ...s, at: set(s.at, i, 'wants'), flag: set(s.flag, i, true) } : undefined;
    case 'yield':
      return s.at[i] === 'wants' ? { ...s, at: set(s.at, i, 'waits'), turn: other } : undefined;
    case 'enter':
      // Either the other process does not want the lock, or it yielded last.
      return s.at[i] === 'waits' && (!s.flag[other] || s.turn === i)
        ? { ...s, at: set(s.at, i, 'critical') }
        : undefined;
    case 'leave':
      return s.at[i] === 'critical' ? { ...s, at: set(s.at, i, 'idle'), flag: set(s.flag, i, false) } : undefined;
  }
};

const actions: readonly Action[] = ([0, 1] as const).flatMap((process) =>
  (['ask', 'yield', 'enter', 'leave'] as const).map((tag): Action => ({ tag, process })),
);

/** The model: its initial states, actions, transition function and properties. */
export const petersonsLock: ActionModel<Peterson, Action> = {
  name: "Peterson's lock",
  init: () => [{ at: ['idle', 'idle'], flag: [false, false], turn: 0 }],
  actions: () => actions,
  next,
  // A process need not ask for the lock. Once it has asked, it must keep taking steps.
  fair: ({ tag }) => tag !== 'ask',
  properties: [
    always('at most one process is in its critical section', ({ at }) => at[0] !== 'critical' || at[1] !== 'critical'),
    noDeadlock(),
    sometimes('both wait', ({ at }) => at[0] === 'waits' && at[1] === 'waits'),
    leadsTo(
      'process 0 gets in',
      ({ at }) => at[0] === 'wants',
      ({ at }) => at[0] === 'critical',
    ),
    leadsTo(
      'process 1 gets in',
      ({ at }) => at[1] === 'wants',
      ({ at }) => at[1] === 'critical',
    ),
  ],
};
