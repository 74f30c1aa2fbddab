/** Writes a first configuration of the model checker for a local module, with a comment on each line. */
import { argOf, type Term } from '../../modules/terms.js';
import { termsBehind } from '../../prove/claim.js';
import type { GeneratedMonitor } from '../compile.js';
import type { ConstantUse } from '../expressions.js';
import type { LocalModule } from '../local-module.js';
import { constantOf, nativeOf } from '../shapes.js';
import { constantsIn, declarationOf, definitionIn } from './declarations.js';

type Line = readonly [text: string, comment: string];

const constantLine = (module: LocalModule, name: string, use: ConstantUse | undefined): Line => {
  const line = (value: string, comment: string): Line => [`  ${name} = ${value}`, comment];
  const { isSubset = false, set } = declarationOf(module, name) ?? {};
  const ofNodes = set !== undefined && constantOf(set) === 'Nodes';
  const ofNumbers = set !== undefined && ['Nat', 'Int', '..'].includes(nativeOf(set) ?? '');
  const ofSets = set !== undefined && isSubset && nativeOf(set) === 'SUBSET' && constantOf(argOf(set, 0)) === 'Nodes';
  if (name === 'Nodes') return line('{a, b, c}', 'Three model values, each equal only to itself.');
  if (use === 'quorums' || ofSets) return line('{{a, b}, {a, c}, {b, c}}', 'The majorities.');
  if (ofNodes) return isSubset ? line('{b, c}', 'Some of the nodes.') : line('a', 'One of the nodes.');
  if (ofNumbers) return isSubset ? line('{1, 2}', 'Two numbers.') : line('2', 'A small number.');
  if (isSubset || use === 'set' || use === 'elements')
    return line(`{${name.toLowerCase()}1, ${name.toLowerCase()}2}`, 'Two model values.');
  return line(name, 'A model value. Replace it if the module expects a number, a set or a function.');
};

/** The text of `NAME.cfg`. */
export const configSkeleton = (module: LocalModule, { constants }: GeneratedMonitor): string => {
  const terms = [...termsBehind([definitionIn(module, 'Spec') as Term])];
  const infinite = ['Nat', 'Int'].filter((set) => terms.some((term) => nativeOf(term) === set));
  // Without a numeral, numbers only name things such as transactions, and each further one multiplies the states.
  const numbers = terms.some((term) => term.kind === 'value' && typeof term.value === 'number') ? '{0, 1, 2}' : '{1}';
  const invariants = ['TypeOK', 'Inv', 'Safety'].filter((name) => definitionIn(module, name) !== undefined);
  const lines: readonly Line[] = [
    ['SPECIFICATION Spec', 'The behaviors to search.'],
    ['CONSTANTS', 'A small instance. The proof covers all sizes.'],
    ...constantsIn(module).map((name) => constantLine(module, name, constants[name])),
    ...infinite.map(
      (set): Line => [`  ${set} = ${numbers}`, `The search tries each argument, so ${set} must be finite.`],
    ),
    invariants.length > 0
      ? [`INVARIANTS ${invariants.join(' ')}`, 'What must hold in every state.']
      : ['\\* INVARIANTS Safety', 'Name what must hold in every state.'],
    ['CHECK_DEADLOCK FALSE', 'A state without a next step is no error.'],
  ];
  const width = Math.max(...lines.map(([text]) => text.length));
  return lines.map(([text, comment]) => `${text.padEnd(width)}  \\* ${comment}\n`).join('');
};
