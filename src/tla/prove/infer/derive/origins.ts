/**
 * Conclusions that say where a row came from: another row, or a row of each member of a quorum. They follow the
 * provenance invariants of Zhang et al., Basilisk (OSDI 2025), without its history.
 */
import type { Atom } from '../language/atoms.js';
import { allOf, boundTo, builtin, choicesOf } from '../language/formula.js';
import type { Place } from '../language/patterns.js';
import type { Bound, Formula } from '../language/tree.js';
import { overlaps, scalarOf } from '../language/types.js';
import { wordFor } from '../names.js';
import { everyRow, type Match, type Relation, selectionOf, someRow } from './relations.js';
import { type Roles, someQuorum, sortOf } from './roles.js';
import { presenceOf, type Topic, weights } from './topics.js';

/** A conclusion that has a value wherever the columns that it `reads` have one. */
export const conclusionOf = (title: string, formula: Formula, reads: readonly Place[], extra: number): Atom => ({
  title,
  formula: allOf([...reads.flatMap(({ needs }) => needs), formula]),
  weight: weights.conclusion + Math.min(extra, 0.95),
  denialWeight: weights.never,
});

/** For some columns of another relation, a column of the topic. */
type Pairing = readonly (readonly [theirs: Place, mine: Place])[];

const pairingsMax = 150;

const matchOf = (pairing: Pairing): Match => new Map(pairing.map(([theirs, mine]) => [theirs, mine.formula]));

/** The fullest come first. */
const pairingsOf = (topic: Topic, source: Relation, roles: Roles): Pairing[] => {
  const options = source.terms.map((theirs): Pairing[] => {
    const isKey = source.keys.includes(theirs);
    const fitting = topic.local.filter((mine) => roles.fits(mine.type, theirs.type));
    return [...fitting.map((mine): Pairing => [[theirs, isKey ? { ...mine, needs: presenceOf(mine) } : mine]]), []];
  });
  const hasData = (columns: readonly Place[]): boolean => columns.some(({ type }) => !roles.isNode(type));
  if (options.reduce((count, { length }) => count * length, 1) > 50_000) return [];
  return choicesOf(options)
    .map((choice) => choice.flat())
    .filter((pairing) => {
      const data = pairing.map(([, mine]) => mine).filter(({ type }) => !roles.isNode(type));
      const isDistinct = new Set(data.map(({ formula }) => formula)).size === data.length;
      return isDistinct && (data.length > 0 || (pairing.length > 0 && !hasData(source.terms)));
    })
    .sort((a, b) => b.length - a.length)
    .slice(0, pairingsMax);
};

const quorumsFor = (topic: Topic, source: Relation, pairing: Pairing, roles: Roles): Atom[] => {
  const match = matchOf(pairing);
  const open = source.terms.filter((column) => !match.has(column));
  const reads = pairing.map(([, mine]) => mine);
  const ballots = open.filter(({ type }) => roles.isBallot(type));
  const title = `${topic.topic || wordFor(reads.at(-1)?.formula)}BackedByQuorumOf${source.topic}`;
  return roles.quorumSystems.flatMap((system) =>
    open
      .filter(({ type }) => roles.fits(type, scalarOf(system.nodes)))
      .flatMap((node) => {
        const agreeing = (more: Match): Formula =>
          someQuorum(system, (member) => someRow(selectionOf(source, new Map([...match, ...more, [node, member]]))));
        const atom = (formula: Formula): Atom => conclusionOf(title, formula, reads, 0.45 + 0.08 * open.length);
        const [ballot, second] = ballots;
        if (ballot === undefined || second !== undefined) return [atom(agreeing(new Map()))];
        // The quorum agrees on a ballot that the topic does not record.
        const witness = selectionOf(source, match);
        return [atom(someRow(witness, agreeing(new Map([[ballot, witness.at(ballot)]])))), atom(agreeing(new Map()))];
      }),
  );
};

export const originsOf = (topic: Topic, relations: readonly Relation[], roles: Roles): Atom[] =>
  relations
    .filter(({ ranges }) => ranges.length > 0 && (ranges !== topic.ranges || topic.element === undefined))
    .flatMap((source) =>
      pairingsOf(topic, source, roles).flatMap((pairing) => {
        const reads = pairing.map(([, mine]) => mine);
        const row = selectionOf(source, matchOf(pairing));
        const title = `${topic.topic || wordFor(reads.at(-1)?.formula)}From${source.topic}`;
        const origin = conclusionOf(title, someRow(row), reads, 0.3 + 0.08 * (source.terms.length - pairing.length));
        const isComparison = source.element === undefined && source.terms.length < 3;
        return [...(isComparison ? [] : [origin]), ...quorumsFor(topic, source, pairing, roles)];
      }),
    );

/** If a node's set only copies a channel, the conclusion that says so. Other lemmas are then about the channel. */
export const originalOf = (
  copy: Relation,
  relations: readonly Relation[],
  holds: (formula: Formula) => boolean,
): Atom | undefined => {
  const { element, ranges, keys } = copy;
  if (element?.kind !== 'structure' || keys.length === 0) return undefined;
  const packet = boundTo(ranges.at(-1)?.bound as Bound);
  return relations
    .filter((channel) => channel.ranges.length === 1 && channel.element && overlaps(channel.element, element))
    .map(({ topic, ranges: [range] }) =>
      conclusionOf(`${copy.topic}From${topic}`, builtin('\\in', packet, range?.set as Formula), [], -2),
    )
    .find(({ formula }) => holds(everyRow(copy, [], formula)));
};

/** Some columns of a set determine another, as a ballot determines its proposal, and a voter and a term its vote. */
export const keysOf = (topic: Topic): Atom[] => {
  const { terms, element } = topic;
  if (element === undefined || terms.length > 7) return [];
  const keys = choicesOf(terms.map((column) => [[], [column]]))
    .map((choice) => choice.flat())
    .filter((key) => key.length <= 3 && key.some(({ type }) => sortOf(type)?.isInteger));
  return keys.flatMap((key) =>
    terms
      .filter((column) => !key.includes(column))
      .map((column) => {
        const other = selectionOf(topic, new Map(key.map((one) => [one, one.formula])));
        const title = `One${wordFor(column.formula)}Per${key.map(({ formula }) => wordFor(formula)).join('And')}In${topic.topic}`;
        return conclusionOf(
          title,
          everyRow(other, [], builtin('=', other.at(column), column.formula)),
          [],
          0.1 + 0.03 * key.length,
        );
      }),
  );
};
