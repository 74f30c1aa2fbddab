/** The monitor's compiler is trusted, so it is compared with the model checker's evaluator. */
import { expect, it } from 'vitest';
import * as tables from '../../../src/refinement/monitor/table.js';
import { compileMonitor } from '../../../src/tla/monitor/compile.js';
import { sized } from '../../campaign-size.js';
import { firstSeed } from '../generated/choices.js';
import { type Compiler, compareOn, type Outcomes } from './comparison.js';
import { mutant } from './mutant.js';

const stepsPerModule = 150;

const compareAll = (compiler: Compiler, first: number, count: number, hasFunctions = false): Outcomes => {
  const outcomes = { taken: 0, disabled: 0, undefined: 0 };
  for (let seed = first; seed < first + count; seed++)
    compareOn(compiler, seed, stepsPerModule, outcomes, hasFunctions);
  return outcomes;
};

const modulesInCi = 40;

it.each([
  ['without functions', false],
  ['with functions and enumerated constants', true],
])('a monitor %s takes exactly the steps that the evaluator takes, to the same states', (_, hasFunctions) => {
  const count = sized(modulesInCi / 2, 600);
  const outcomes = compareAll({ ...tables, compileMonitor }, firstSeed, count, hasFunctions);
  expect(outcomes.taken).toBeGreaterThan(0.3 * count * stepsPerModule);
  expect(outcomes.disabled).toBeGreaterThan(0.2 * count * stepsPerModule);
  expect(outcomes.undefined).toBeGreaterThan(0.02 * count * stepsPerModule);
});

/** `#{` stands for the start of a placeholder in a template literal. */
const mutations: readonly (readonly [what: string, file: string, find: string, replacement: string])[] = [
  ['Nat has negative numbers', 'expressions', ' && #{x} >= 0)', ')'],
  ['Int has strings', 'expressions', 'Int: (x) => `Number.isSafeInteger(#{x})`', "Int: () => 'true'"],
  ['BOOLEAN has every value', 'expressions', "=== 'boolean')", "!== 'symbol')"],
  ['STRING has every value', 'expressions', "=== 'string')", "!== 'symbol')"],
  ['a range lacks its end', 'expressions', '#{x} <= #{limit(1)}', '#{x} < #{limit(1)}'],
  ['a record may have more fields', 'expressions', '=== #{tests.length}', '>= #{tests.length}'],
  ['SUBSET has every set', 'expressions', ' && #{this.#subset(x, argOf(term, 0))}', ''],
  ['a member of a union is in both sets', 'expressions', '#{inArg(0)} || ', '#{inArg(0)} && '],
  ['a member of an intersection is in one set', 'expressions', '#{inArg(0)} && #{inArg(1)}', '#{inArg(0)}'],
  ['a member of a difference is in the first set', 'expressions', ' && !#{inArg(1)}', ''],
  ['\\/ is /\\', 'expressions', "' && ' : ' || '", "' && ' : ' && '"],
  ['~ does nothing', 'expressions', '`(!#{test(0)})`', 'test(0)'],
  ['=> points backward', 'expressions', '!#{test(0)} || #{test(1)}', '!#{test(1)} || #{test(0)}'],
  ['<=> is an implication', 'expressions', "left)} === #{this.as('Boolean'", "left)} <= #{this.as('Boolean'"],
  ['IF swaps its branches', 'expressions', '#{yes.text} : #{no.text}', '#{no.text} : #{yes.text}'],
  ['= compares records by identity', 'expressions', 'isScalar(a) || isScalar(b)', 'true'],
  ['# is =', 'expressions', '`(!#{equal})`', 'equal'],
  ['<= is <', 'expressions', 'truth(`(#{operands(` #{name} `)', 'truth(`(#{operands(` #{name[0]} `)'],
  ['a sum may be rounded', 'expressions', '`asInteger(#{operands(` #{name} `)})`', '`(#{operands(` #{name} `)})`'],
  ['unary minus does nothing', 'expressions', '(0 - ', '(0 + '],
  ['\\div rounds toward zero', 'expressions', 'Math.floor', 'Math.trunc'],
  ['% may be negative', 'prelude', '(a % b) + b', 'a % b'],
  ['\\notin is \\in', 'expressions', '`(!#{this.member(', '`(#{this.member('],
  ['\\subseteq points backward', 'expressions', "this.as('Set', left), right)", "this.as('Set', right), left)"],
  ['a union lacks its second set', 'expressions', ', ...#{this.elements(right)}', ''],
  ['\\ is \\cap', 'expressions', "selectBy(term, name === '\\\\cap')", 'selectBy(term, true)'],
  ['a filter keeps the others', 'expressions', 'this.select(term, true)', 'this.select(term, false)'],
  ['\\A is \\E', 'expressions', "isExists = term.form === 'exists'", 'isExists = true'],
  ['a quorum is any set', 'expressions', '.within(#{test})', '.within(() => true)'],
  ['a missing field has a value', 'expressions', '?? missing()', '?? 0'],
  ['a constant may be undefined', 'expressions', '`defined(', '`('],
  ['a string has fields', 'prelude', "isRecord(x) ? x : fail('expected a record')", 'x'],
  ['a number is a Boolean', 'prelude', "typeof x === 'boolean' ? x : fail('expected a Boolean')", 'x'],
  ['a record shares the table of a variable', 'expressions', 'isLive ? `copy(#{text})` : text', 'text'],
  ['two variables share a table', 'actions', 'kind === undefined ? `copy(#{text})` : text', 'text'],
  [
    'the index serves a test of either sign',
    'expressions',
    "nativeOf(term) !== (result ? '=' : '#')",
    "!['=', '#'].includes(nativeOf(term))",
  ],
  ['the index serves any implication', 'expressions', "=== 'implies' && !result", "=== 'implies'"],
  ['only the first guard counts', 'actions', 'effects.guards.flatMap', 'effects.guards.slice(0, 1).flatMap'],
  ['the last false guard is named', 'actions', 'effects.guards.flatMap', 'effects.guards.toReversed().flatMap'],
  [
    'a write sees the writes before it',
    'actions',
    '({ place, compute }) => [place, compute]',
    '(w) => [w.place, w.compute, w.store, (w.store = "")]',
  ],
  ['a second union forgets the first', 'actions', '...base.added, ', ''],
  ['a union forgets the filter', 'actions', 'dropped: base.dropped', "dropped: '[]'"],
  ['a difference drops the others', 'actions', 'selectBy(term, true)', 'selectBy(term, false)'],
  ["the environment's packets are not checked", 'actions', '? domain : sentFrom', '? domain : undefined'],
  ['arguments come in the order of their quantifiers', 'local-module', 'passed.filter(', 'bounds.filter('],
  ['a set has duplicates', 'table', 'bucket.some((other) => same(element, other)))', 'false)'],
  ['a set equals its supersets', 'table', 'a.size === b.size && ', ''],
  ['the size only grows', 'table', 'this.#size--;', ''],
  ['any field is the index', 'table', 'field === this.#key && ', ''],
  ['a record is a key of the index', 'table', 'isRow(key) ? undefined : key', 'key'],
];

const functionMutations: typeof mutations = [
  [
    'EXCEPT extends a function',
    'prelude',
    'change(f[fieldOf(x)]) } : f)',
    'change(f[fieldOf(x)]) } : { ...f, [fieldOf(x)]: f })',
  ],
  ['a function has every argument', 'prelude', 'f[fieldOf(x)] : outside())', 'f[fieldOf(x)] : 0)'],
  ['a sparse function has every argument', 'prelude', '!has(x) ? outside() : ', ''],
  ['EXCEPT extends a sparse function', 'prelude', 'if (!has(x)) return;', ''],
  ['an update misses the one before it', 'prelude', 'edits.has(fieldOf(x)) ?', 'false ?'],
  ['a sparse function keeps a value that was reset', 'prelude', 'delete f[field]', 'continue'],
  ['a set of functions has any values', 'prelude', ' && Object.values(f).every(test)', ''],
  ['a set of functions has any domain', 'prelude', ' && same(domainOf(f), domain)', ''],
  ['an enumerated range lacks its end', 'prelude', 'b - a + 1', 'b - a'],
  [
    '@@ prefers its right side',
    'functions',
    "right)}, ...#{to.as('Record', left)",
    "left)}, ...#{to.as('Record', right)",
  ],
  ['updates apply backward', 'functions', 'updates.reduce(', 'updates.reduceRight('],
  ['a function shares the table of a variable', 'functions', '#{to.part(value)}', '#{to.value(value).text}'],
  ['a subset of a quorum is one', 'expressions', 'this.member(x, argOf(all, -1))', "'true'"],
  ['the domain has fields instead of arguments', 'prelude', '.map(argumentOf)', ''],
];

const sample = [...mutations, ...functionMutations].filter((_, i) => sized(i % 12 === 0, true));

it.each(sample)('the comparison fails if %s', async (what, file, find, replacement) => {
  const hasFunctions = functionMutations.some(([name]) => name === what);
  const compiler = await mutant(file, find.replaceAll('#{', '${'), replacement.replaceAll('#{', '${'));
  // Only a wrong result counts, and no crash of the mutant.
  expect(() => compareAll(compiler, 1, modulesInCi, hasFunctions)).toThrow(
    /^seed \d+: .*(the monitor returned|instead of)/,
  );
});
