/**
 * Generates one function for each action of a node. It takes the action and returns `undefined`, or it changes nothing
 * and returns the action's name with the place and the text of the conjunct that is false.
 */
import { basename } from 'node:path';
import { argOf, type Term } from '../modules/terms.js';
import { placeOf } from '../syntax/source.js';
import type { Effects, Write } from './effects.js';
import type { Expressions } from './expressions.js';
import { changeCode, type Update, updatedCode, updatesOf } from './functions.js';
import type { Action } from './local-module.js';
import { isBinder, nativeOf, opened } from './shapes.js';

const quotedLengthMax = 120;

/** The start of each line that only says where the function is. */
export const placeLine = 'at = ';

/** How a set changes in place. Each part is the code of an array. */
interface Edit {
  readonly dropped: string;
  readonly added: readonly string[];
}

/** If the new value of a set builds on the old one, a step can take time in proportion to its change. */
const editOf = (to: Expressions, own: string, written: Term): Edit | undefined => {
  const term = opened(written);
  const isOwn = (set: Term): boolean => to.value(set).text === own;
  if (nativeOf(term) === '\\cup') {
    const base = isOwn(argOf(term, 0)) ? { dropped: '[]', added: [] } : editOf(to, own, argOf(term, 0));
    return base && { dropped: base.dropped, added: [...base.added, to.elements(argOf(term, 1))] };
  }
  if (isBinder(term, 'filter') && isOwn(argOf(term, 0))) return { dropped: to.select(term, false), added: [] };
  if (nativeOf(term) === '\\' && isOwn(argOf(term, 0))) return { dropped: to.selectBy(term, true), added: [] };
  return undefined;
};

/** The statements that compute a variable's new value without changing anything, and those that store it. */
interface WriteCode {
  readonly compute: string;
  readonly store: string;
}

/** The updates of single values that a write of a sparse variable consists of, if it does. */
const singleUpdates = (to: Expressions, { variable, updates }: Write): readonly Update[] | undefined => {
  if (updates.every(({ path }) => path.length > 0)) return updates;
  const [{ old, value }, other] = updates as [Update, Update?];
  to.bind(old, { text: `S.${variable}`, sparse: variable });
  const inner = updatesOf(value);
  return other === undefined && to.sparseIn(inner.base) === variable ? inner.updates : undefined;
};

const sparseCode = (to: Expressions, variable: string, updates: readonly Update[]): WriteCode => {
  const operands = `S.${variable}, ${variable}$new`;
  const edits = updates.map(({ path: [key, ...path], ...update }) => {
    const change = changeCode(to, { ...update, path });
    return `${variable}$sparse.edit(${operands}, ${to.value(key as Term).text}, ${change});`;
  });
  return {
    compute: [`const ${variable}$new = new Map();`, ...edits].join(' '),
    store: `${variable}$sparse.store(${operands});`,
  };
};

const writeCode = (to: Expressions, write: Write): WriteCode => {
  const { variable, conjunct, updates } = write;
  const own = `S.${variable}`;
  const next = `${variable}$new`;
  if (to.findings.sparse.has(variable)) {
    const single = singleUpdates(to, write);
    if (single !== undefined) return sparseCode(to, variable, single);
    to.useWhole(variable, conjunct);
  }
  const [{ path, old, value }, other] = updates as [Update, Update?];
  if (path.length > 0 || other !== undefined)
    return { compute: `const ${next} = ${updatedCode(to, own, updates)};`, store: `${own} = ${next};` };
  to.bind(old, { text: own, isLive: true });
  const edit = editOf(to, own, value);
  if (edit === undefined) {
    // A table that comes from an argument or another variable has another owner.
    const { text, kind } = to.value(value);
    return { compute: `const ${next} = ${kind === undefined ? `copy(${text})` : text};`, store: `${own} = ${next};` };
  }
  const added = edit.added.length === 1 ? edit.added[0] : `[${edit.added.map((array) => `...${array}`).join(', ')}]`;
  return {
    compute: `const ${next} = { of: asSet(${own}), dropped: ${edit.dropped}, added: ${added} };`,
    store: `${next}.of.change(${next}.dropped, ${next}.added);`,
  };
};

/**
 * The lines of the function. `sentFrom` is the set from which the environment fills the channel that the action
 * receives from: no monitor has checked such a packet.
 */
export const actionCode = (to: Expressions, action: Action, effects: Effects, sentFrom: Term | undefined): string[] => {
  const at = ({ span }: Term, prefix = ''): string => {
    const quoted = `${prefix}${span.source.text.slice(span.start, span.end)}`.replace(/\s+/g, ' ');
    const text = `${action.name}, ${basename(placeOf(span))}: ${quoted.slice(0, quotedLengthMax)}`;
    return `${placeLine}${JSON.stringify(text)};`;
  };
  to.begin(action.node);
  const names = action.parameters.map(({ local }) => to.bind(local));
  const types = action.parameters.flatMap(({ local, domain }, i) => {
    const set = effects.receives === undefined ? domain : sentFrom;
    return set ? [at(set, `${local.name} \\in `), `if (!${to.member(names[i] as string, set)}) return at;`] : [];
  });
  const guards = effects.guards.flatMap((guard) => [at(guard), `if (!${to.guard(guard)}) return at;`]);
  const writes = effects.writes.map((write) => ({ place: at(write.conjunct), ...writeCode(to, write) }));
  // Every new value is computed before any is stored, because each reads the old state and may turn out undefined.
  const values = writes.flatMap(({ place, compute }) => [place, compute]);
  return [
    `const ${action.name}$ = (${names.join(', ')}) => {`,
    '  let at;',
    '  try {',
    ...[...types, ...guards, ...values, ...writes.map(({ store }) => store)].map((line) => `    ${line}`),
    '  } catch (error) {',
    '    return undefinedAt(at, error);',
    '  }',
    '};',
  ];
};
