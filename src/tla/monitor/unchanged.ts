/** Writes the UNCHANGED list of each action of a local module: every variable that the action does not assign. */
import { withinStack } from '../model/spec.js';
import { readSource } from '../modules/files.js';
import { argOf, type Term, type TermOf } from '../modules/terms.js';
import { type Edit, edited, editFile } from '../prove/infer/module-text.js';
import { positionOf, Source, TlaError } from '../syntax/source.js';
import { compileMonitor } from './compile.js';
import { assignedBy, conjunctsOf } from './effects.js';
import { type Action, readLocalModule } from './local-module.js';
import { bare, opened, partsOf, variableOf } from './shapes.js';

/** The conjuncts that are written in the term itself, and not in a definition that it uses. */
const ownConjuncts = (written: Term): readonly Term[] => {
  const term = bare(written);
  return term.kind === 'and' ? term.args.flatMap(ownConjuncts) : [term];
};

const variablesOf = (conjunct: Term): readonly (string | undefined)[] =>
  conjunct.kind === 'unchanged' ? partsOf('tuple', argOf(conjunct, 0)).map(variableOf) : [assignedBy(conjunct)];

/** Adds a conjunct after the last line of `body`, as another bullet if it has bullets. */
const addition = (body: Term, conjunct: string): Edit => {
  const list = body.kind === 'let' ? argOf(body, 0) : body;
  const { source, start, end } = list.span;
  const [rest = ''] = source.text.slice(end).split('\n', 1);
  if (source.text.startsWith('/\\', start)) {
    const indent = ' '.repeat(positionOf(list.span).column - 1);
    return { start: end + rest.length, end: end + rest.length, text: `\n${indent}/\\ ${conjunct}` };
  }
  const codeEnd = end + rest.replace(/\s*(\\\*|\(\*|$).*/, '').length;
  return { start: codeEnd, end: codeEnd, text: ` /\\ ${conjunct}` };
};

const editOf = ({ call }: Action, variables: readonly string[], source: Source): Edit | undefined => {
  const body = (call as TermOf<'call'>).operator.body as Term;
  if (body.span.source !== source) return undefined;
  const list = ownConjuncts(body).findLast(({ kind }) => kind === 'unchanged');
  const isList = ({ span }: Term): boolean => span.source === source && span.start === list?.span.start;
  const conjuncts = conjunctsOf(opened(call));
  const assigned = conjuncts.filter((conjunct) => !isList(conjunct)).flatMap(variablesOf);
  const listed = conjuncts.filter(isList).flatMap(variablesOf);
  const kept = variables.filter((variable) => !assigned.includes(variable));
  if (listed.length === kept.length && kept.every((variable) => listed.includes(variable))) return undefined;
  const text = `UNCHANGED ${kept.length === 1 ? kept[0] : `<<${kept.join(', ')}>>`}`;
  return list === undefined ? addition(body, text) : { start: list.span.start, end: list.span.end, text };
};

/**
 * Corrects the lists in the file, and returns the names of the actions that it has changed. Throws a `TlaError`, and
 * writes nothing, if the result would not compile to a monitor.
 */
export const writeUnchanged = (path: string, libraries: readonly string[]): readonly string[] => {
  const source = readSource(path);
  const changes = withinStack(() => {
    const { actions, roles } = readLocalModule(source, libraries);
    return actions.flatMap((action) => {
      const edit = editOf(action, [...roles.keys()], source);
      return edit === undefined ? [] : [{ name: action.name, edit }];
    });
  });
  if (changes.length === 0) return [];
  // An edit moves only the text behind it.
  const edits = changes.map(({ edit }) => edit).sort((a, b) => b.start - a.start);
  compileMonitor(new Source(path, edits.reduce(edited, source.text)), { libraries });
  if (!editFile(path, source.text, edits)) throw new TlaError(undefined, `${path} has just changed; run this again`);
  return changes.map(({ name }) => name);
};
