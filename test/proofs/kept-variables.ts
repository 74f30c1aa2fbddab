/** Derives from a module's `Crash` action which variables must be on disk before each kind of packet leaves. */
import { readSource } from '../../src/tla/modules/files.js';
import { argOf, callOf, type Local, localTerm, type Term, variableDeclaredBy } from '../../src/tla/modules/terms.js';
import { effectsOf } from '../../src/tla/monitor/effects.js';
import { updatesOf } from '../../src/tla/monitor/functions.js';
import { type LocalModule, readLocalModule } from '../../src/tla/monitor/local-module.js';
import { isBinder, mentions, nativeOf, opened, partsOf, variableOf } from '../../src/tla/monitor/shapes.js';
import { termsBehind } from '../../src/tla/prove/claim.js';
import type { Source } from '../../src/tla/syntax/source.js';

const variablesIn = (terms: readonly Term[]): readonly string[] =>
  [...termsBehind(terms)].flatMap((term) => (term.kind === 'call' && variableDeclaredBy(term.operator)?.name) || []);

/** The variables that the crash resets, or sets to a value of its choice. The others follow from their old value. */
const lostIn = (action: Term, chosen: readonly Local[]): readonly string[] =>
  partsOf('and', action).flatMap((term) => {
    if (isBinder(term, 'exists'))
      return lostIn(argOf(term, -1), [...chosen, ...term.patterns.flatMap(({ locals }) => locals)]);
    const left = nativeOf(term) === '=' ? opened(argOf(term, 0)) : undefined;
    const variable = left?.kind === 'prime' ? variableOf(argOf(left, 0)) : undefined;
    if (variable === undefined) {
      const isUnread = term.kind !== 'unchanged' && [...termsBehind([term])].some(({ kind }) => kind === 'prime');
      if (isUnread) throw new Error("write Crash as a conjunction of guards, v' = e and UNCHANGED, perhaps under \\E");
      return [];
    }
    const isKept = updatesOf(argOf(term, 1)).updates.every(
      ({ old, value }) =>
        (mentions(value, old) || variablesIn([value]).includes(variable)) &&
        chosen.every((local) => !mentions(value, local)),
    );
    return isKept ? [] : [variable];
  });

const keptIn = ({ linked, initial }: LocalModule): readonly string[] => {
  const meaning = linked.scope.names.get('Crash');
  if (meaning?.kind !== 'operator') throw new Error('the module does not define Crash');
  const { parameters, span } = meaning.operator;
  const args = parameters.map((local) => localTerm(local, span));
  // The first parameter is the node.
  const lost = lostIn(callOf(meaning.operator, args, span), parameters.slice(1));
  return [...initial.keys()].filter((variable) => !lost.includes(variable));
};

/** The variables that `Crash` keeps, and by channel those of them that its sending actions read or write. */
export const keptVariablesOf = (file: string | Source) => {
  const module = readLocalModule(typeof file === 'string' ? readSource(file) : file, []);
  const variables = keptIn(module);
  const byChannel: Record<string, readonly string[]> = {};
  for (const action of module.actions.filter(({ node }) => node !== undefined)) {
    const { sends, guards, writes } = effectsOf(action, module.roles);
    if (sends === undefined) continue;
    const used = [...(byChannel[sends] ?? []), ...variablesIn([...guards, ...writes.map(({ conjunct }) => conjunct)])];
    byChannel[sends] = variables.filter((variable) => used.includes(variable));
  }
  return { variables, byChannel };
};

/** The text of a system's `proof/kept.ts`. */
export const keptFileOf = (path: string): string => {
  const { variables, byChannel } = keptVariablesOf(path);
  const listed = (names: readonly string[]): string => `[${names.map((name) => `'${name}'`).join(', ')}]`;
  return [
    '// Generated from Crashes.tla by "npx vitest run test/proofs/kept-variables -u". Do not edit.',
    'export const kept = {',
    `  variables: ${listed(variables)},`,
    '  byChannel: {',
    ...Object.entries(byChannel).map(([channel, names]) => `    ${channel}: ${listed(names)},`),
    '  },',
    '} as const;\n',
  ].join('\n');
};
