/** Writes a first configuration of the model checker for a local module, with a comment on each line. */

import type { ConstantUse } from '../../../refinement/monitor/outline.js';
import { argOf, type Term } from '../../modules/terms.js';
import { termsBehind } from '../../prove/claim.js';
import type { GeneratedMonitor } from '../compile.js';
import { constantsIn, declarationOf, definitionIn } from '../declarations.js';
import type { LocalModule } from '../local-module.js';
import { constantOf, nativeOf, opened, textOf } from '../shapes.js';

type Line = readonly [text: string, comment: string];

const strings: readonly string[] = ['"s1"', '"s2"'];

const shortSequences: Line = [
  '  Seq <- ShortSeq',
  'Seq must be finite too. Define ShortSeq(S) == UNION {[1..k -> S] : k \\in 0..2} in the module.',
];

const literalOf = (written: Term): readonly string[] => {
  const term = opened(written);
  if (term.kind !== 'value') return [];
  const text = textOf(term);
  return [text === undefined ? String(term.value).toUpperCase() : JSON.stringify(text)];
};

/** Two elements of a set, or one, as a configuration writes them. There are none if the set is not simple. */
const elementsOf = (written: Term): readonly string[] => {
  const set = opened(written);
  const native = nativeOf(set);
  if (constantOf(set) === 'Nodes') return ['a', 'b'];
  if (native === 'Nat' || native === 'Int') return ['2', '1'];
  if (native === 'BOOLEAN') return ['TRUE', 'FALSE'];
  if (native === 'STRING') return strings;
  if (set.kind === 'set') return [...new Set(set.args.flatMap(literalOf))].slice(0, 2);
  if (native === '..') {
    const [low = '1', high = '2'] = set.args.map((limit) => literalOf(limit)[0]);
    return Number(low) < Number(high) ? [`${Number(low) + 1}`, low] : [low];
  }
  if (native !== '\\') return [];
  const removed = elementsOf(argOf(set, 1));
  return elementsOf(argOf(set, 0)).filter((element) => !removed.includes(element));
};

/** The elements that the assumptions allow for a constant, or for its members. */
const allowedFor = (module: LocalModule, name: string): readonly string[] => {
  const set = declarationOf(module, name)?.set;
  return set === undefined ? [] : elementsOf(set);
};

const constantLine = (module: LocalModule, name: string, use: ConstantUse | undefined): Line => {
  const line = (value: string, comment: string): Line => [`  ${name} = ${value}`, comment];
  const { isSubset = false, set } = declarationOf(module, name) ?? {};
  const ofNodes = set !== undefined && constantOf(set) === 'Nodes';
  const ofSets = set !== undefined && isSubset && nativeOf(set) === 'SUBSET' && constantOf(argOf(set, 0)) === 'Nodes';
  const allowed = allowedFor(module, name);
  if (name === 'Nodes') return line('{a, b, c}', 'Three model values, each equal only to itself.');
  if (use === 'quorums' || ofSets) return line('{{a, b}, {a, c}, {b, c}}', 'The majorities.');
  if (ofNodes) return isSubset ? line('{b, c}', 'Some of the nodes.') : line('a', 'One of the nodes.');
  if (allowed[0] !== undefined)
    return line(isSubset ? `{${allowed.toSorted().join(', ')}}` : allowed[0], 'A small value from its declared set.');
  if (use === 'sequence') return [`  ${name} <- Small${name}`, `Define Small${name} in the module, as a sequence.`];
  if (use === 'function' || set?.kind === 'functionSet')
    return [`  ${name} <- Small${name}`, `Define Small${name} in the module, as a function or a record.`];
  if (isSubset || use === 'set' || use === 'elements')
    return line(`{${name.toLowerCase()}1, ${name.toLowerCase()}2}`, 'Two model values.');
  return line(name, 'A model value. Replace it if the module expects a number or a set.');
};

/** The text of `NAME.cfg`. */
export const configSkeleton = (module: LocalModule, { constants }: GeneratedMonitor): string => {
  const terms = [...termsBehind([definitionIn(module, 'Spec') as Term])];
  const infinite = ['Nat', 'Int', 'STRING'].filter((set) => terms.some((term) => nativeOf(term) === set));
  // Without a numeral, numbers only name things such as transactions, and each further one multiplies the states.
  const hasNumeral = terms.some((term) => term.kind === 'value' && typeof term.value === 'number');
  // The assumptions are checked with the finite Nat, so it must hold the constants.
  const given = constantsIn(module).flatMap((name) => allowedFor(module, name).filter((text) => /^\d+$/.test(text)));
  const numbers = [...new Set([...(hasNumeral ? [0, 1, 2] : [1]), ...given.map(Number)])].sort((a, b) => a - b);
  const invariants = ['TypeOK', 'Inv', 'Safety'].filter((name) => definitionIn(module, name) !== undefined);
  const lines: readonly Line[] = [
    ['SPECIFICATION Spec', 'The behaviors to search.'],
    ['CONSTANTS', 'A small instance. The proof covers all sizes.'],
    ...constantsIn(module).map((name) => constantLine(module, name, constants[name])),
    ...infinite.map((set): Line => {
      const elements = (set === 'STRING' ? strings : numbers).join(', ');
      return [`  ${set} = {${elements}}`, `The search tries each argument, so ${set} must be finite.`];
    }),
    ...(terms.some((term) => nativeOf(term) === 'Seq') ? [shortSequences] : []),
    invariants.length > 0
      ? [`INVARIANTS ${invariants.join(' ')}`, 'What must hold in every state.']
      : ['\\* INVARIANTS Safety', 'Name what must hold in every state.'],
    ['CHECK_DEADLOCK FALSE', 'A state without a next step is no error.'],
  ];
  const width = Math.max(...lines.map(([text]) => text.length));
  return lines.map(([text, comment]) => `${text.padEnd(width)}  \\* ${comment}\n`).join('');
};
