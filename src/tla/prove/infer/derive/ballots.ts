/**
 * Conclusions for protocols that carry a value from one ballot to the next. A proposal is choosable if each member of
 * some quorum has voted for it or still may, as in Padon et al., Paxos Made EPR. Both ballots of a lemma come from
 * rows, because the solver finds no term for a variable that ranges over `Nat`.
 */
import type { Atom } from '../language/atoms.js';
import { allOf, anyOf, builtin, choicesOf, negated } from '../language/formula.js';
import type { Place } from '../language/patterns.js';
import type { Formula } from '../language/tree.js';
import { scalarOf } from '../language/types.js';
import { wordFor } from '../names.js';
import { conclusionOf } from './origins.js';
import { everyRow, type Relation, type Selection, selectionOf, someRow } from './relations.js';
import { type QuorumSystem, type Roles, someQuorum } from './roles.js';
import { presenceOf, type Topic } from './topics.js';

/** Rows that each say that a node has reached a ballot: its counter, its promises or its votes. */
interface Mark {
  readonly relation: Relation;
  readonly node: Place;
  readonly ballot: Place;
}

/** Rows in which a ballot determines a value, for each slot if there are slots. */
interface Proposal {
  readonly relation: Relation;
  readonly ballot: Place;
  readonly value: Place;
  readonly slots: readonly Place[];
}

/** One reading of the module as Paxos. */
interface Scheme {
  readonly proposal: Proposal;
  readonly vote: Mark;
  /** A node casts no vote below this mark. */
  readonly promise: Mark;
  readonly quorums: QuorumSystem;
}

const schemesMax = 8;
const trialsMax = 120;

const anyRowOf = (relation: Relation): Selection => selectionOf(relation, new Map());

const rowsOf = ({ relation, node }: Mark, member: Formula): Selection =>
  selectionOf(relation, new Map([[node, member]]));

const presenceIn = (row: Selection, ...columns: Place[]): Formula[] =>
  columns.flatMap((column) => presenceOf({ ...column, formula: row.at(column) }));

/** Whole packets come before the copies that nodes keep, and short rows before long ones. */
const rankOf = ({ element, ranges, terms }: Relation): number => (element ? 0 : 2) + ranges.length + terms.length;

export class Ballots {
  readonly #roles: Roles;
  readonly #relations: readonly Relation[];
  readonly #marks: readonly Mark[];
  readonly #schemes: readonly Scheme[];

  /** `holds` tests a formula in the reachable states that are known. */
  constructor(relations: readonly Relation[], roles: Roles, holds: (formula: Formula) => boolean) {
    this.#roles = roles;
    this.#relations = relations;
    const ranked = relations.filter(({ ranges }) => ranges.length > 0).sort((a, b) => rankOf(a) - rankOf(b));
    this.#marks = ranked.flatMap((relation) =>
      choicesOf([this.#nodesIn(relation.terms), this.#ballotsIn(relation.terms)]).map(
        ([node, ballot]) => ({ relation, node, ballot }) as Mark,
      ),
    );
    const proposals =
      roles.quorumSystems.length === 0 ? [] : ranked.flatMap((relation) => this.#proposalsIn(relation, holds));
    const rank = ({ proposal, vote }: Scheme): number => rankOf(proposal.relation) + rankOf(vote.relation);
    this.#schemes = (proposals.length === 0 ? [] : this.#schemesFor(proposals, holds))
      .sort((a, b) => rank(a) - rank(b))
      .values()
      .take(trialsMax)
      .filter((scheme) => this.#isPlausible(scheme, holds))
      .take(schemesMax)
      .toArray();
  }

  atomsOf(topic: Topic): Atom[] {
    const votes = new Map(this.#schemes.map(({ vote, proposal }) => [vote, proposal]));
    return [
      ...this.#reached(topic),
      ...[...votes].flatMap(([vote, { slots }]) => this.#gaps(topic, vote, slots)),
      ...this.#schemes.flatMap((scheme, i) => this.#safeValues(topic, scheme, 0.15 + 0.01 * i)),
      ...this.#schemes.flatMap((scheme) => this.#chosenValues(topic, scheme)),
    ];
  }

  #nodesIn(columns: readonly Place[]): Place[] {
    return columns.filter(({ type }) => this.#roles.isNode(type));
  }

  #ballotsIn(columns: readonly Place[]): Place[] {
    return columns.filter(({ type }) => this.#roles.isBallot(type));
  }

  #like(column: Place, columns: readonly Place[]): Place[] {
    return columns.filter(({ type }) => this.#roles.fits(type, column.type));
  }

  /** The marks that are a variable of each node. */
  get #counters(): Mark[] {
    return this.#marks.filter(({ relation, node }) => relation.ranges.length === 1 && relation.keys.includes(node));
  }

  #proposalsIn(relation: Relation, holds: (formula: Formula) => boolean): Proposal[] {
    const { terms } = relation;
    return this.#ballotsIn(terms).flatMap((ballot) => {
      const others = terms.filter((column) => !this.#roles.fits(column.type, ballot.type));
      return others.flatMap((value) => {
        const isKey = (slots: readonly Place[]): boolean => {
          const [a, b] = [anyRowOf(relation), anyRowOf(relation)];
          const same = (column: Place): Formula => builtin('=', a.at(column), b.at(column));
          const premises = [...presenceIn(a, value), ...presenceIn(b, value), ...[ballot, ...slots].map(same)];
          return holds(everyRow(a, [], everyRow(b, premises, same(value))));
        };
        const slotted = others.filter((slot) => slot !== value && !this.#roles.isNode(slot.type)).map((slot) => [slot]);
        const slots = [[], ...slotted].find(isKey);
        return slots === undefined ? [] : [{ relation, ballot, value, slots }];
      });
    });
  }

  #schemesFor(proposals: readonly Proposal[], holds: (formula: Formula) => boolean): Scheme[] {
    const isBelow = (vote: Mark, counter: Mark): boolean => {
      const row = anyRowOf(vote.relation);
      const own = rowsOf(counter, row.at(vote.node));
      const bound = builtin('<=', row.at(vote.ballot), own.at(counter.ballot));
      return holds(
        everyRow(row, presenceIn(row, vote.ballot), someRow(own, ...presenceIn(own, counter.ballot), bound)),
      );
    };
    const counters = this.#counters;
    return this.#marks.flatMap((vote) => {
      const rivals = (counters.length > 0 ? counters : this.#marks).filter(
        (mark) =>
          mark !== vote &&
          this.#roles.fits(mark.ballot.type, vote.ballot.type) &&
          this.#roles.fits(mark.node.type, vote.node.type),
      );
      const promises = counters.length > 0 ? rivals.filter((counter) => isBelow(vote, counter)) : rivals;
      const systems = this.#roles.quorumSystems.filter(({ nodes }) =>
        this.#roles.fits(scalarOf(nodes), vote.node.type),
      );
      return proposals
        .filter(({ ballot }) => this.#roles.fits(ballot.type, vote.ballot.type))
        .flatMap((proposal) =>
          promises.flatMap((promise) => systems.map((quorums) => ({ proposal, vote, promise, quorums }))),
        );
    });
  }

  /** Each later proposal has the value of a choosable one. */
  #isPlausible(scheme: Scheme, holds: (formula: Formula) => boolean): boolean {
    const { relation, ballot, value, slots } = scheme.proposal;
    const later = anyRowOf(relation);
    const safe = this.#safeValue(scheme, later.at(ballot), later.at(value), slots.map(later.at));
    return holds(everyRow(later, presenceIn(later, ballot, value), safe));
  }

  /** The proposals for these slots, which may have to have a `value`. */
  #proposalsFor({ relation, slots, value }: Proposal, given: readonly Formula[], wanted?: Formula): Selection {
    const match = new Map(slots.map((slot, i) => [slot, given[i] as Formula]));
    return selectionOf(relation, wanted === undefined ? match : match.set(value, wanted));
  }

  /** The member has voted for the proposal in this row. A vote need not repeat the value. */
  #hasVoted({ proposal, vote }: Scheme, row: Selection, member: Formula): Formula {
    const data = vote.relation.terms.filter((column) => column !== vote.node && column !== vote.ballot);
    const shared = [proposal.value, ...proposal.slots].flatMap((column) => {
      const [own, second] = this.#like(column, data);
      return own === undefined || second !== undefined ? [] : [[own, row.at(column)] as const];
    });
    return someRow(
      selectionOf(vote.relation, new Map([[vote.node, member], [vote.ballot, row.at(proposal.ballot)], ...shared])),
    );
  }

  /** No proposal before `ballot` with another value is choosable. */
  #safeValue(scheme: Scheme, ballot: Formula, value: Formula, slots: readonly Formula[]): Formula {
    const { proposal, promise, quorums } = scheme;
    const earlier = this.#proposalsFor(proposal, slots);
    const its = earlier.at(proposal.ballot);
    const isChoosable = someQuorum(quorums, (member) => {
      const promised = rowsOf(promise, member);
      const mayVote = everyRow(
        promised,
        presenceIn(promised, promise.ballot),
        builtin('<=', promised.at(promise.ballot), its),
      );
      return anyOf([this.#hasVoted(scheme, earlier, member), mayVote]);
    });
    const premises = [...presenceIn(earlier, proposal.ballot, proposal.value), builtin('<', its, ballot), isChoosable];
    return everyRow(earlier, premises, builtin('=', earlier.at(proposal.value), value));
  }

  /** The topic's value is chosen. If nodes keep only their last vote, every proposal since a quorum's votes has it. */
  #chosenValues(topic: Topic, scheme: Scheme): Atom[] {
    const { proposal, vote, quorums } = scheme;
    return choicesOf([proposal.value, ...proposal.slots].map((column) => this.#like(column, topic.local))).map(
      (columns) => {
        const [value, ...slots] = columns.map(({ formula }) => formula) as [Formula, ...Formula[]];
        const chosen = this.#proposalsFor(proposal, slots, value);
        const isLocked = (member: Formula): Formula => {
          const [last, later] = [rowsOf(vote, member), this.#proposalsFor(proposal, slots)];
          const isLater = builtin('>=', later.at(proposal.ballot), last.at(vote.ballot));
          const isKept = everyRow(
            later,
            [...presenceIn(later, proposal.ballot), isLater],
            builtin('=', later.at(proposal.value), value),
          );
          return someRow(last, ...presenceIn(last, vote.ballot), isKept);
        };
        const formula = vote.relation.element
          ? someRow(
              chosen,
              someQuorum(quorums, (member) => this.#hasVoted(scheme, chosen, member)),
            )
          : someQuorum(quorums, isLocked);
        return conclusionOf(
          `${topic.topic || wordFor(value)}WasChosen`,
          formula,
          columns,
          vote.relation.element ? 0.62 : 0.9,
        );
      },
    );
  }

  #safeValues(topic: Topic, scheme: Scheme, extra: number): Atom[] {
    const { ballot, value, slots, relation } = scheme.proposal;
    return choicesOf([ballot, value, ...slots].map((column) => this.#like(column, topic.local))).map((columns) => {
      const [mine, kept, ...rest] = columns as [Place, Place, ...Place[]];
      const formula = this.#safeValue(
        scheme,
        mine.formula,
        kept.formula,
        rest.map((slot) => slot.formula),
      );
      const title = `${topic.topic || wordFor(kept.formula)}Keep${/s$/.test(topic.topic) ? '' : 's'}Choosable${wordFor(value.formula)}`;
      const reads = [{ ...mine, needs: presenceOf(mine) }, kept, ...rest];
      return conclusionOf(title, formula, reads, extra + (relation.ranges === topic.ranges ? 0 : 0.5));
    });
  }

  /** A quorum has reached the topic's ballot, so no lower proposal that is made later is choosable. */
  #reached(topic: Topic): Atom[] {
    return this.#counters.flatMap((counter) =>
      this.#like(counter.ballot, topic.local).flatMap((mine) =>
        this.#roles.quorumSystems
          .filter(({ nodes }) => this.#roles.fits(scalarOf(nodes), counter.node.type))
          .map((system) => {
            const formula = someQuorum(system, (member) => {
              const row = rowsOf(counter, member);
              return someRow(
                row,
                ...presenceIn(row, counter.ballot),
                builtin('>=', row.at(counter.ballot), mine.formula),
              );
            });
            const title = `QuorumReached${topic.topic}${wordFor(mine.formula)}`;
            return conclusionOf(title, formula, [{ ...mine, needs: presenceOf(mine) }], 0.25);
          }),
      ),
    );
  }

  /** A node that has reported its last vote and promised a ballot has no vote in between. */
  #gaps(topic: Topic, vote: Mark, slots: readonly Place[]): Atom[] {
    const ballots = this.#like(vote.ballot, topic.local);
    const title = `No${vote.relation.topic}SkippedBy${topic.topic || 'Node'}`;
    const sameSlots = (row: Selection, columns: readonly Place[], at: (column: Place) => Formula): Formula[] =>
      slots.flatMap((slot) => {
        const [[theirs], [mine]] = [this.#like(slot, vote.relation.terms), this.#like(slot, columns)];
        return theirs && mine ? [builtin('=', row.at(theirs), at(mine))] : [];
      });
    return choicesOf([this.#like(vote.node, topic.local), ballots]).flatMap((columns) => {
      const [node, high] = columns.map((column): Place => ({ ...column, needs: presenceOf(column) })) as [Place, Place];
      const row = rowsOf(vote, node.formula);
      const cast = row.at(vote.ballot);
      const isEarlier = builtin('<', cast, high.formula);
      const premises = [...presenceIn(row, vote.ballot), ...sameSlots(row, topic.local, ({ formula }) => formula)];
      const reported = ballots
        .filter(({ formula }) => formula !== high.formula)
        .map((low) => allOf([...presenceOf(low), builtin('<=', cast, low.formula)]));
      const listed = this.#relations
        .filter(({ parent, element }) => parent?.ranges === topic.ranges && element !== undefined)
        .flatMap((part) => {
          const own = {
            ...part,
            ranges: part.ranges.slice(topic.ranges.length),
            tests: part.tests.slice(topic.tests.length),
          };
          const columns = part.terms.slice(topic.terms.length);
          const entry = anyRowOf(own);
          return this.#like(vote.ballot, columns).map((low) =>
            someRow(entry, ...sameSlots(row, columns, entry.at), builtin('<=', cast, entry.at(low))),
          );
        });
      return [
        everyRow(row, premises, negated(isEarlier)),
        ...[...reported, ...listed].map((isKnown) => everyRow(row, [...premises, isEarlier], isKnown)),
      ].map((formula) => conclusionOf(title, formula, [node, high], 0.14));
    });
  }
}
