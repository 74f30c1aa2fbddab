/**
 * A model of one membership change (README.md, "Configurations"), after the Voting algorithm in Lamport's proof of
 * Paxos. One of three replicas is replaced, so an old and a new majority need not intersect. Each log position must
 * have at most one effective value, whichever replica crashes.
 */
import { type ActionModel, always, sometimes } from '../../../../src/checks/explorer/index.js';

/** A log entry: `c` is the membership change, and `x` and `y` are ordinary batches. */
type Value = 'c' | 'x' | 'y';

/** A configuration's voting state. Arrays are indexed by member, or by place: `ballot * operations + operation`. */
interface Voting {
  readonly proposed: readonly (Value | null)[];
  /** The highest ballot that each member promised or voted in. Ballot 0 needs no promise, since none is lower. */
  readonly promised: readonly number[];
  readonly voted: readonly (readonly boolean[])[];
}

/** The old configuration and the new one. */
export interface MembersState {
  readonly votings: readonly [Voting, Voting];
  /** Which replicas have executed the change. The departing replica never does, so it may keep voting. */
  readonly knows: readonly boolean[];
  /** The crashed replica, if any. */
  readonly crashed: number | null;
}

/** The model's actions. `of` is a configuration, 0 or 1, and `member` an index in it. */
export type MembersAction =
  | { readonly tag: 'promise'; readonly of: 0 | 1; readonly member: number; readonly ballot: number }
  | { readonly tag: 'propose'; readonly of: 0 | 1; readonly place: number; readonly value: Value }
  | { readonly tag: 'vote'; readonly of: 0 | 1; readonly member: number; readonly place: number }
  | { readonly tag: 'learn' | 'crash'; readonly replica: number };

/** The members of each configuration. */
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

/** The model's transitions, for given numbers of ballots and operations. */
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

  /** The new configuration needs only one ballot, because the old one already covers competing ballots. */
  #placesIn(of: 0 | 1): number {
    return (of === 0 ? this.#ballots : 1) * this.#operations;
  }

  /** Only the first operation can be the change. Later ones need just one value per configuration to disagree. */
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

  /** The values that a configuration chose for an operation. */
  chosen(s: MembersState, of: 0 | 1, operation: number): readonly Value[] {
    const { proposed, voted } = s.votings[of];
    const values = new Set<Value>();
    for (let place = operation; place < proposed.length; place += this.#operations) {
      const value = proposed[place];
      if (value && isMajority(voted.filter((own) => own[place]).length)) values.add(value);
    }
    return [...values];
  }

  /** The position that ends the old configuration, or `undefined` until it and all earlier positions are chosen. */
  changeAt(s: MembersState): number | undefined {
    for (let operation = 0; operation < this.#operations; operation++) {
      const values = this.chosen(s, 0, operation);
      if (values.length === 0) return undefined;
      if (values.includes('c')) return operation;
    }
    return undefined;
  }

  /** The values that a replica could execute at this position. */
  counting(s: MembersState, operation: number): readonly Value[] {
    const end = this.changeAt(s) ?? Infinity;
    const old = operation > end ? [] : this.chosen(s, 0, operation);
    return [...new Set([...old, ...this.chosen(s, 1, operation)])];
  }

  /** Whether a member acts in a configuration. It switches to the new one when it executes the change. */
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

  /** Requires a majority of promises whose highest earlier vote, if any, is for this value. */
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
    // There is at most one lower ballot, so a majority must have no votes, or only votes for this value.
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

/** `ballots` is the number of ballots in the old configuration, 1 or 2. `operations` is the log's length. */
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
