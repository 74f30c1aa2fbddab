/**
 * One change of members as a model for the explorer (README.md, "Configurations"; after the Voting algorithm of
 * Lamport's proof of Paxos): three replicas of the old configuration, one of which has another in its place in the new
 * one, so that two majorities need not meet. What each operation number comes to must be one value, whoever crashes.
 */
import { type ActionModel, always, sometimes } from '../../../../src/checks/explorer/index.js';

/** `c`: the change; `x` and `y`: anything else. */
type Value = 'c' | 'x' | 'y';

/** A configuration's ballots. By place `ballot * operations + operation`, and by member. */
interface Voting {
  readonly proposed: readonly (Value | null)[];
  /** The highest ballot that a member promised or voted in. The first needs no promise: none lies below it. */
  readonly promised: readonly number[];
  readonly voted: readonly (readonly boolean[])[];
}

/** The old configuration and the new one. */
export interface MembersState {
  readonly votings: readonly [Voting, Voting];
  /** The replicas that have executed the change. Of the one that leaves it does not matter: it may vote on. */
  readonly knows: readonly boolean[];
  /** Who takes no step any more. */
  readonly crashed: number | null;
}

/** What may happen next; `of` is a configuration, 0 or 1, and `member` a place in it. */
export type MembersAction =
  | { readonly tag: 'promise'; readonly of: 0 | 1; readonly member: number; readonly ballot: number }
  | { readonly tag: 'propose'; readonly of: 0 | 1; readonly place: number; readonly value: Value }
  | { readonly tag: 'vote'; readonly of: 0 | 1; readonly member: number; readonly place: number }
  | { readonly tag: 'learn' | 'crash'; readonly replica: number };

/** The replicas in their places. */
const members = [
  [0, 1, 2],
  [0, 1, 3],
] as const;

const replicas = 4;

const isMajority = (count: number): boolean => 2 * count > members[0].length;

const emptyVoting = (places: number): Voting => ({
  proposed: Array.from({ length: places }, () => null),
  promised: members[0].map(() => 0),
  voted: members[0].map(() => Array.from({ length: places }, () => false)),
});

/** Its steps and what they lead to, for so many ballots of each configuration and so many operations. */
class Change {
  readonly #ballots: number;
  readonly #operations: number;

  constructor(ballots: number, operations: number) {
    this.#ballots = ballots;
    this.#operations = operations;
  }

  get init(): MembersState {
    const votings = [emptyVoting(this.#placesIn(0)), emptyVoting(this.#placesIn(1))] as const;
    return { votings, knows: Array.from({ length: replicas }, () => false), crashed: null };
  }

  /** The new configuration has one ballot: what several do to each other is the same in both. */
  #placesIn(of: 0 | 1): number {
    return (of === 0 ? this.#ballots : 1) * this.#operations;
  }

  /** After the first operation it matters only which configuration decided. */
  #valuesAt(of: 0 | 1, place: number): readonly Value[] {
    if (place % this.#operations === 0) return ['c', 'x'];
    return of === 0 ? ['x'] : ['y'];
  }

  *actions(): Iterable<MembersAction> {
    for (let replica = 0; replica < replicas; replica++) {
      if (members[1].includes(replica as 0)) yield { tag: 'learn', replica };
      yield { tag: 'crash', replica };
    }
    for (const of of [0, 1] as const) {
      for (let member = 0; member < members[of].length; member++) {
        for (let ballot = 1; ballot < this.#ballots && of === 0; ballot++) yield { tag: 'promise', of, member, ballot };
        for (let place = 0; place < this.#placesIn(of); place++) yield { tag: 'vote', of, member, place };
      }
      for (let place = 0; place < this.#placesIn(of); place++)
        for (const value of this.#valuesAt(of, place)) yield { tag: 'propose', of, place, value };
    }
  }

  next(s: MembersState, action: MembersAction): MembersState | undefined {
    switch (action.tag) {
      case 'crash':
        return s.crashed === null ? { ...s, crashed: action.replica } : undefined;
      case 'learn': {
        const isNews = !s.knows[action.replica] && s.crashed !== action.replica;
        return isNews && this.changeAt(s) !== undefined
          ? { ...s, knows: s.knows.with(action.replica, true) }
          : undefined;
      }
      case 'promise':
        return this.#promised(s, action);
      case 'propose':
        return this.#proposed(s, action);
      case 'vote':
        return this.#voted(s, action);
    }
  }

  /** The value that a configuration chose for an operation; two where it chose both. */
  chosen(s: MembersState, of: 0 | 1, operation: number): readonly Value[] {
    const { proposed, voted } = s.votings[of];
    const values = new Set<Value>();
    for (let place = operation; place < proposed.length; place += this.#operations) {
      const value = proposed[place];
      if (value && isMajority(voted.filter((own) => own[place]).length)) values.add(value);
    }
    return [...values];
  }

  /** The operation with which the old configuration ends; `undefined` while that is not chosen, or not known. */
  changeAt(s: MembersState): number | undefined {
    for (let operation = 0; operation < this.#operations; operation++) {
      const values = this.chosen(s, 0, operation);
      if (values.length === 0) return undefined;
      if (values.includes('c')) return operation;
    }
    return undefined;
  }

  /** The values of an operation that somebody may execute. */
  counting(s: MembersState, operation: number): readonly Value[] {
    const end = this.changeAt(s) ?? Infinity;
    const old = operation > end ? [] : this.chosen(s, 0, operation);
    return [...new Set([...old, ...this.chosen(s, 1, operation)])];
  }

  /** Whether a member acts in a configuration: in the new one once it has executed the change. */
  #acts({ knows, crashed }: MembersState, of: 0 | 1, member: number): boolean {
    const replica = members[of][member] as number;
    return replica !== crashed && knows[replica] === (of === 1);
  }

  #with(s: MembersState, of: 0 | 1, change: Partial<Voting>): MembersState {
    const voting = { ...s.votings[of], ...change };
    return { ...s, votings: of === 0 ? [voting, s.votings[1]] : [s.votings[0], voting] };
  }

  #promised(s: MembersState, { of, member, ballot }: MembersAction & { tag: 'promise' }): MembersState | undefined {
    const { promised } = s.votings[of];
    if (!this.#acts(s, of, member) || (promised[member] as number) >= ballot) return undefined;
    return this.#with(s, of, { promised: promised.with(member, ballot) });
  }

  /** Some majority has promised, and of its votes below the one of the highest ballot is for this value. */
  #proposed(s: MembersState, { of, place, value }: MembersAction & { tag: 'propose' }): MembersState | undefined {
    const { proposed, promised, voted } = s.votings[of];
    const ballot = Math.floor(place / this.#operations);
    const operation = place % this.#operations;
    if (proposed[place] !== null || !members[of].some((_, member) => this.#acts(s, of, member))) return undefined;
    // The new configuration begins after the change.
    if (of === 1 && operation <= (this.changeAt(s) ?? -1)) return undefined;
    const able = members[of].map((_, member) => member).filter((member) => (promised[member] as number) >= ballot);
    const isFree = (allowed: (highest: Value | undefined) => boolean): boolean =>
      isMajority(able.filter((member) => allowed(this.#highest(voted[member], proposed, ballot, operation))).length);
    // With two ballots there is one below: a majority is free, or all that it voted for is this value.
    const permits = isFree((highest) => highest === undefined) || isFree((highest) => (highest ?? value) === value);
    return permits ? this.#with(s, of, { proposed: proposed.with(place, value) }) : undefined;
  }

  #highest(
    own: readonly boolean[] | undefined,
    proposed: Voting['proposed'],
    ballot: number,
    operation: number,
  ): Value | undefined {
    for (let b = ballot - 1; b >= 0; b--) {
      const place = b * this.#operations + operation;
      if (own?.[place]) return proposed[place] ?? undefined;
    }
    return undefined;
  }

  #voted(s: MembersState, { of, member, place }: MembersAction & { tag: 'vote' }): MembersState | undefined {
    const { proposed, promised, voted } = s.votings[of];
    const ballot = Math.floor(place / this.#operations);
    const own = voted[member] as readonly boolean[];
    const isAble = this.#acts(s, of, member) && (promised[member] as number) <= ballot;
    if (!isAble || proposed[place] === null || own[place]) return undefined;
    return this.#with(s, of, {
      promised: promised.with(member, ballot),
      voted: voted.with(member, own.with(place, true)),
    });
  }
}

/** So many `ballots`, 1 or 2, of the old configuration, and `operations` numbers. */
export const membersModel = (ballots: number, operations: number): ActionModel<MembersState, MembersAction> => {
  const change = new Change(ballots, operations);
  const numbers = Array.from({ length: operations }, (_, i) => i);
  return {
    name: `a change of members in ${ballots} ballots, over ${operations} operations`,
    init: () => [change.init],
    actions: () => change.actions(),
    next: (s, action) => change.next(s, action),
    properties: [
      always<MembersState>('each log position has at most one effective value', (s) =>
        numbers.every((operation) => change.counting(s, operation).length <= 1),
      ),
      sometimes<MembersState>('the old configuration chose what is void', (s) => {
        const end = change.changeAt(s);
        return end !== undefined && numbers.some((n) => n > end && change.chosen(s, 0, n).length > 0);
      }),
      sometimes<MembersState>('the new configuration decides, with the new replica', (s) =>
        numbers.some((n) => change.chosen(s, 1, n).length > 0 && s.votings[1].voted[2]?.includes(true) === true),
      ),
    ],
    showAction: (action) => `${action.tag}(${Object.values(action).slice(1).join(', ')})`,
  };
};
