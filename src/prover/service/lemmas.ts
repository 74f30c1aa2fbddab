/**
 * Guesses lemmas from the type of the state, and keeps those that hold in all samples. Each is JavaScript over the
 * state `s`, the time `now` and the number of `steps`. The induction then proves or drops each guess.
 */
import { versionsOf } from '../../services/definition.js';
import { type Shape, shapesIn } from '../../services/shape.js';
import { here } from '../interpreter/paths.js';
import { safeMax } from '../interpreter/values.js';
import type * as T from '../logic/terms.js';
import { areRelated } from '../state/units.js';
import type { Model } from './model.js';
import type { Sample } from './runs.js';
import {
  type Case,
  clause,
  everyRow,
  literalCode,
  type Parts,
  partsOf,
  rowOf,
  type Scalar,
  sizeOf,
  type Table,
  valuesOf,
} from './state-parts.js';

/**
 * `simple` lemmas are about one or two values, and `wide` ones also about sums or three values. `size` lemmas bound
 * numbers, and `wide size` ones also sums. Each sum makes all queries slower, so the wide kinds come second.
 */
export type LemmaKind = 'simple' | 'wide' | 'size' | 'wide size';

export const lemmaFunction = (code: string): string => `(s, now, steps) => ${code}`;

type Test = (state: unknown, now: number, steps: number) => unknown;

/** Whether the lemma is true in a real state. */
export const lemmaTest = (code: string): ((sample: Pick<Sample, 'state' | 'nowMs' | 'steps'>) => boolean) => {
  const test = new Function(`return ${lemmaFunction(code)}`)() as Test;
  return ({ state, nowMs, steps }) => {
    try {
      return test(state, nowMs, steps.length) === true;
    } catch {
      return false;
    }
  };
};

/** The values that one lemma is about, and how to turn a claim about them into one about the state. */
interface Site {
  readonly own: Parts;
  /** The numbers of the enclosing objects. */
  readonly outer: readonly Scalar[];
  /** The enclosing row, if this is an item of a collection in a row. */
  readonly row?: Parts;
  readonly wrap: (claim: string) => string;
  readonly table?: Table;
}

const ascending = (numbers: Iterable<number>): readonly number[] =>
  [...new Set(numbers)].filter((n) => Math.abs(n) < safeMax).sort((a, b) => a - b);

const relatedPairs = (
  as: readonly Scalar[],
  bs: readonly Scalar[],
): readonly (readonly [string, string, readonly string[]])[] =>
  as.flatMap((a) =>
    bs
      .filter((b) => a.code !== b.code && areRelated(a.unit, b.unit))
      .map((b) => [a.code, b.code, [...a.guards, ...b.guards]] as const),
  );

const combinations = <A>(choices: readonly (readonly A[])[]): readonly (readonly A[])[] =>
  choices.reduce<readonly (readonly A[])[]>(
    (all, options) => all.flatMap((start) => options.map((option) => [...start, option])),
    [[]],
  );

/** How much a number may grow in each step. */
const rates = [1, 1e3, 1e6];
const keyHolesMax = 3;

export class LemmaGuesser {
  readonly #samples: readonly Sample[];
  readonly #verdicts = new Map<string, boolean>();
  readonly #top: Parts;
  readonly #sites: readonly Site[];
  readonly #clock: readonly Scalar[];
  /** The numbers that the code and the schemas mention. */
  readonly #limits: readonly number[];
  /** The bounds of the schemas' bigints. */
  readonly #bigLimits: readonly bigint[];
  /** The lengths that results allow. */
  readonly #lengths: readonly number[];
  #dropped: ReadonlySet<string> = new Set();
  #guessed = new Set<string>();

  constructor({ service, type, ghosts, hasReadings }: Model, samples: readonly Sample[], latest = service) {
    this.#samples = samples;
    this.#top = partsOf(type, 's');
    const requests = versionsOf(latest).flatMap((version) => [...version.requests.values()]);
    const shapes = [
      ...requests.flatMap(({ args, returns, errors }) => [...args.values(), returns, ...(errors?.values() ?? [])]),
      ...versionsOf(latest).flatMap(({ events }) => [...(events?.values() ?? [])]),
    ].flatMap(({ shape }) => shapesIn(shape));
    const bigLimits = shapes.flatMap((shape) => (shape.kind === 'bigint' ? [shape.min, shape.max].map(BigInt) : []));
    this.#bigLimits = [...new Set(bigLimits)].sort((a, b) => (a < b ? -1 : 1));
    const boundsOf = (shape: Shape): readonly number[] =>
      shape.kind === 'int' ? [shape.min, shape.max] : shape.kind === 'list' ? [shape.lengthMax] : [];
    const constants = [...here.constants].filter((value) => typeof value === 'number');
    this.#limits = ascending([...shapes.flatMap(boundsOf), ...constants, ...(hasReadings ? [1e13, 2e13] : [])]);
    this.#lengths = ascending(
      shapes.flatMap((shape) => (shape.kind === 'text' || shape.kind === 'bytes' ? [shape.lengthMax] : [])),
    );
    this.#clock = requests.some(({ isTimed }) => isTimed)
      ? [{ code: 'now', unit: (ghosts.nowMs as T.Application).fn, guards: [] }]
      : [];
    this.#addInitialRows(service.init);
    this.#sites = this.#findSites();
  }

  /** The lemmas of `kind`, except for those in `dropped`, whose place a weaker one may take. */
  guess(kind: LemmaKind, dropped: ReadonlySet<string>): readonly string[] {
    this.#dropped = dropped;
    this.#guessed = new Set();
    for (const site of this.#sites) {
      if (kind === 'wide size') this.#guessSizesOfSums(site);
      if (kind.endsWith('size')) this.#guessSizes(site);
      else {
        this.#guessBounds(site);
        this.#guessReferences(site);
        this.#guessKeys(site);
        this.#guessEqualities(site);
      }
      if (kind === 'wide') this.#guessSums(site);
    }
    return [...this.#guessed];
  }

  /** A row of `init`, such as a treasury, is often special. */
  #addInitialRows(init: unknown): void {
    for (const { code, item } of this.#top.tables.filter(({ key, guards }) => key && guards.length === 0)) {
      const map = (new Function(`return ${lemmaFunction(code)}`)() as Test)(init, 0, 0) as ReadonlyMap<
        unknown,
        unknown
      >;
      for (const key of [...map.keys()].slice(0, 2).map(literalCode))
        this.#top.number.push(...partsOf(item, `${code}.get(${key})`, [`!${code}.has(${key})`]).number);
    }
  }

  #findSites(): readonly Site[] {
    const sized = (parts: Parts): Parts => ({ ...parts, number: [...parts.number, ...parts.tables.map(sizeOf)] });
    const top = this.#top;
    const rows = top.tables.flatMap((table): readonly Site[] => {
      const row = rowOf(table, 'k', 'v');
      const wrap = (claim: string): string => everyRow(table, claim, 'k', 'v');
      const nested = row.tables.map((inner) => ({
        own: rowOf(inner, 'k2', 'v2'),
        outer: [...top.number, ...sized(row).number],
        row,
        wrap: (claim: string) => wrap(everyRow(inner, claim, 'k2', 'v2')),
      }));
      return [{ own: sized(row), outer: sized(top).number, wrap, table }, ...nested];
    });
    return [{ own: sized(top), outer: [], wrap: (claim) => claim }, ...rows];
  }

  #isTrue(code: string): boolean {
    return this.#verdicts.getOrInsertComputed(code, () => this.#samples.every(lemmaTest(code)));
  }

  #offer(code: string): boolean {
    const isOffered = !this.#dropped.has(code) && this.#isTrue(code);
    if (isOffered) this.#guessed.add(code);
    return isOffered;
  }

  /** Offers the strongest claim of `ladder` that the samples allow. Stronger ones are tried in each case. */
  #climb(
    { wrap }: Pick<Site, 'wrap'>,
    guards: readonly string[],
    ladder: readonly string[],
    cases: readonly Case[] = [],
  ): void {
    const rung = ladder.findIndex((claim) => this.#offer(wrap(clause(guards, claim))));
    const stronger = ladder.slice(0, rung < 0 ? 2 : Math.min(rung, 2));
    const hasVariant = guards.some((guard) => guard.includes(' in '));
    const contradicts = (guard: string): boolean =>
      guards.includes(`!${guard}`) ||
      guards.includes(`!(${guard})`) ||
      (guard.startsWith('!(') && guards.includes(guard.slice(2, -1)));
    for (const one of stronger.length > 0 ? cases : []) {
      if (one.guards.some(contradicts) || (one.isVariant && hasVariant)) continue;
      for (const test of [one.not, one.code].filter((test) => !this.#offer(wrap(clause(one.guards, test)))))
        stronger.some(
          (claim) =>
            claim !== one.code &&
            claim !== one.not &&
            this.#offer(wrap(clause([...guards, ...one.guards, test], claim))),
        );
    }
  }

  #guessBounds(site: Site): void {
    const { own, outer, table } = site;
    for (const one of own.cases)
      for (const claim of [one.code, one.not])
        this.#climb(
          site,
          one.guards,
          [claim],
          own.cases.filter((other) => other !== one),
        );
    for (const { code, guards, isBigint } of own.number) {
      const limits: readonly (number | bigint)[] = isBigint ? this.#bigLimits : this.#limits;
      const suffix = isBigint ? 'n' : '';
      this.#climb(
        site,
        guards,
        [
          `${code} >= 1`,
          `${code} >= 0`,
          ...limits
            .filter((n) => n < 0)
            .toReversed()
            .map((n) => `${code} >= ${n}${suffix}`),
        ],
        own.cases,
      );
      this.#climb(
        site,
        guards,
        limits.map((n) => `${code} <= ${n}${suffix}`),
        own.cases,
      );
    }
    for (const { code, guards } of own.string)
      this.#climb(
        site,
        guards,
        this.#lengths.map((n) => `(${code}.length <= ${n} && ${code}.isWellFormed())`),
      );
    for (const { code, guards } of own.bytes)
      this.#climb(
        site,
        guards,
        this.#lengths.map((n) => `${code}.length <= ${n}`),
      );
    for (const [a, b, guards] of relatedPairs(own.number, [...own.number, ...outer, ...this.#clock]))
      this.#climb(site, guards, [`${a} < ${b}`, `${a} <= ${b}`], own.cases);
    for (const [time, now, guards] of relatedPairs(own.number, this.#clock))
      this.#climb(
        site,
        guards,
        this.#limits.filter((n) => n > 0).map((n) => `${time} <= ${now} + ${n}`),
      );
    const isDistinct = (list: Table, code: string): string =>
      clause(list.guards, `new Set(${valuesOf(list)}.map((v) => ${code})).size === ${valuesOf(list)}.length`);
    if (table === undefined) return;
    for (const { code, guards, isKey } of [...partsOf(table.item, 'v').number, ...own.string])
      if (!isKey && guards.length === 0) this.#offer(isDistinct(table, code));
    for (const inner of own.tables.filter(({ key }) => !key))
      this.#offer(site.wrap(clause(inner.guards, `new Set(${inner.code}).size === ${inner.code}.length`)));
  }

  /** That a string of an item always, or never, equals one of the enclosing row. */
  #guessEqualities(site: Site): void {
    for (const [a, b, guards] of relatedPairs(site.own.string, site.row?.string ?? []))
      this.#climb(site, guards, [`${a} === ${b}`, `${a} !== ${b}`]);
  }

  /** That a value is, or is not, in another collection, and what holds for the row that it names. */
  #guessReferences(site: Site): void {
    const { own } = site;
    for (const table of this.#top.tables)
      for (const type of ['number', 'string'] as const)
        for (const { code, guards: given, isKey, unit } of own[type]) {
          if ((site.table === table && (isKey || !table.key)) || !areRelated(unit, table.key?.unit ?? table.item))
            continue;
          const guards = [...given, ...table.guards];
          if (table.key === undefined && table.item.alternatives.some(({ is }) => is === type))
            for (const sign of ['', '!'])
              this.#climb(site, guards, [`${sign}${table.code}.includes(${code})`], isKey ? own.cases : []);
          if (table.key?.type !== type) continue;
          const has = `${table.code}.has(${code})`;
          this.#climb(site, guards, [has], own.cases);
          if (isKey) this.#climb(site, guards, [`!${has}`], own.cases);
          // Anything would seem to hold for a row that never exists.
          if (!this.#isTrue(site.wrap(clause(guards, `!${has}`))))
            this.#guessJoined(site, partsOf(table.item, `${table.code}.get(${code})`), [...guards, `!${has}`]);
        }
  }

  #guessJoined(site: Site, other: Parts, guards: readonly string[]): void {
    const { own } = site;
    for (const one of other.cases)
      for (const claim of [one.code, one.not]) this.#climb(site, [...guards, ...one.guards], [claim], own.cases);
    for (const [a, b, more] of relatedPairs(own.string, other.string))
      this.#climb(site, [...guards, ...more], [`${a} === ${b}`], own.cases);
    for (const [a, b, more] of [...relatedPairs(own.number, other.number), ...relatedPairs(other.number, own.number)])
      this.#climb(site, [...guards, ...more], [`${a} <= ${b}`], own.cases);
    for (const list of other.tables)
      for (const { code, unit, guards: more } of [...own.number, ...own.string])
        if (areRelated(unit, list.key?.unit ?? list.item))
          this.#climb(
            site,
            [...guards, ...list.guards, ...more],
            [`${list.code}.${list.key ? 'has' : 'includes'}(${code})`],
            own.cases,
          );
  }

  /** That the key of a row is what the code builds from its fields, or from those of a row that it names. */
  #guessKeys(site: Site): void {
    const { own, table } = site;
    if (table?.key === undefined) return;
    const fields = [...own.number, ...own.string].filter(({ isKey }) => !isKey);
    const joined = this.#top.tables.flatMap((other) =>
      fields
        .filter(({ unit }) => other.key && other !== table && areRelated(unit, other.key.unit))
        .map(({ code, guards }) =>
          partsOf(other.item, `${other.code}.get(${code})`, [
            ...guards,
            ...other.guards,
            `!${other.code}.has(${code})`,
          ]),
        ),
    );
    const candidates = (type: T.Scalar): readonly Scalar[] =>
      type === 'boolean' ? [] : [own, ...joined].flatMap((parts) => parts[type]).filter(({ isKey }) => !isKey);
    for (const { holes, show } of table.key.forms.filter(({ holes }) => holes.length <= keyHolesMax))
      for (const filling of combinations(holes.map(candidates))) {
        const guards = filling.flatMap((one) => one.guards);
        const claim = `k === ${show(filling.map(({ code }) => code))}`;
        if (!this.#isTrue(site.wrap(clause(guards, 'false')))) this.#offer(site.wrap(clause(guards, claim)));
      }
  }

  /** The counts and sums over `table`, of all its rows that pass `test`, and of those in each case. */
  #totalsOf(table: Table, test?: string): readonly Scalar[] {
    const row = partsOf(table.item, 'w');
    const cases = row.cases.flatMap(({ code, not, guards }) => (guards.length === 0 ? [code, not] : []));
    return [undefined, ...cases].flatMap((one) => {
      const tests = [test ?? [], one ?? []].flat();
      const rows = `${valuesOf(table)}${tests.length > 0 ? `.filter((w) => ${tests.join(' && ')})` : ''}`;
      const sums = row.number
        .filter(({ guards }) => guards.length === 0)
        .map(({ code, unit, isBigint }) => ({
          code: `${rows}.reduce((sum, w) => sum + ${code}, ${isBigint ? '0n' : 0})`,
          unit,
          guards: table.guards,
        }));
      return [{ code: `${rows}.length`, unit: table.unit, guards: table.guards }, ...sums];
    });
  }

  #guessSums(site: Site): void {
    const { own, table } = site;
    const numbers = own.number.filter(({ isKey, code }) => !isKey && !/\.(size|length)$/.test(code));
    const key = table?.key;
    const owned = (other: Table): readonly Scalar[] =>
      key === undefined
        ? []
        : partsOf(other.item, 'w')
            [key.type].filter(({ unit, guards }) => guards.length === 0 && areRelated(unit, key.unit))
            .flatMap(({ code }) => this.#totalsOf(other, `${code} === k`));
    const totals = [
      ...own.tables.flatMap((inner) => this.#totalsOf(inner)),
      ...this.#top.tables.filter((other) => other !== table).flatMap(owned),
    ];
    // Anything would seem to follow from a value that is always 0.
    const varies = ({ code, guards }: Scalar): boolean => !this.#isTrue(site.wrap(clause(guards, `${code} === 0`)));
    const [fields, sums] = [numbers.filter(varies), totals.filter(varies)];
    for (const c of fields) {
      for (const total of sums) this.#climb(site, [...c.guards, ...total.guards], [`${total.code} === ${c.code}`]);
      for (const [i, a] of fields.entries())
        for (const b of a === c ? [] : [...fields.slice(i + 1), ...sums].filter((other) => other !== c)) {
          const ladder = [`${a.code} + ${b.code} === ${c.code}`, `${a.code} + ${b.code} <= ${c.code}`];
          const isRelated = areRelated(a.unit, c.unit) && areRelated(b.unit, c.unit) && fields.includes(b);
          this.#climb(site, [...a.guards, ...b.guards, ...c.guards], isRelated ? ladder : ladder.slice(0, 1));
        }
    }
  }

  /** What a number may be before the first step. */
  get #start(): number {
    return Math.max(1, ...this.#limits.filter((n) => n <= 1e12));
  }

  #guessSizes(site: Site): void {
    const start = this.#start;
    const byStep = rates.map((rate) => `${rate} * steps + ${start}`);
    for (const { code, guards } of site.own.number.filter(({ isBigint }) => !isBigint)) {
      this.#climb(
        site,
        guards,
        [...ascending([...this.#limits, ...rates]), ...this.#clock.map(() => `now + ${start}`)].map(
          (bound) => `${code} <= ${bound}`,
        ),
      );
      for (const bound of byStep) this.#offer(site.wrap(clause(guards, `${code} <= ${bound}`)));
      this.#climb(site, guards, [`${code} >= 0`, ...byStep.map((bound) => `${code} >= -(${bound})`)]);
    }
  }

  #guessSizesOfSums(site: Site): void {
    const bounds = [1e3, 1e6, 4e6].map((rate) => `${rate} * steps + ${this.#start}`);
    for (const table of site.own.tables)
      for (const { code, guards } of partsOf(table.item, 'w').number.filter(({ isBigint }) => !isBigint)) {
        const isNatural = this.#isTrue(
          site.wrap(clause(table.guards, `${valuesOf(table)}.every((w) => ${clause(guards, `${code} >= 0`)})`)),
        );
        const amount = isNatural ? code : `Math.abs(${code})`;
        const sum = `${valuesOf(table)}.reduce((sum, w) => sum + ${guards.length > 0 ? `(${guards.join(' || ')} ? 0 : ${amount})` : amount}, 0)`;
        this.#climb(
          site,
          table.guards,
          bounds.map((bound) => `${sum} <= ${bound}`),
        );
      }
  }
}
