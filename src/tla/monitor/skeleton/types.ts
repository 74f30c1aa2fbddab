/** The TypeScript type of the elements of a TLA+ set, or `unknown`. */
import { argOf, type Term } from '../../modules/terms.js';
import { effectsOf } from '../effects.js';
import type { LocalModule } from '../local-module.js';
import { constantOf, fieldsOf, nativeOf, opened, textOf, variableOf } from '../shapes.js';
import { declarationOf } from './declarations.js';

/** A packet holds sets and functions in the monitor's own form. The monitor converts what `adopt` returns. */
type Place = 'packet' | 'adopt';

const nativeTypes: Readonly<Record<string, string>> = {
  Nat: 'number',
  Int: 'number',
  '..': 'number',
  BOOLEAN: 'boolean',
  STRING: 'string',
};

/** The result of `linked.sequence`. */
export const sequenceType = "ReturnType<Linked<Types>['sequence']>";

const unionOf = (types: readonly string[]): string =>
  types.length === 0 || types.includes('unknown') ? 'unknown' : [...new Set(types)].join(' | ');

const literalType = (written: Term): string => {
  const term = opened(written);
  if (term.kind !== 'value') return 'unknown';
  return typeof term.value === 'object'
    ? JSON.stringify(textOf(term)).replace(/^"([\w -]*)"$/, "'$1'")
    : typeof term.value;
};

/** `seen` has the constants whose assumptions are being followed, which may refer to each other. */
export const elementType = (module: LocalModule, set: Term, place: Place, seen: readonly string[] = []): string => {
  const term = opened(set);
  const [native = '', constant, variable] = [nativeOf(term), constantOf(term), variableOf(term)];
  const of = (part: Term): string => elementType(module, part, place, seen);
  if (constant === 'Nodes') return 'EndPoint';
  if (constant !== undefined) {
    const declared = seen.includes(constant) ? undefined : declarationOf(module, constant);
    return declared?.isSubset ? elementType(module, declared.set, place, [...seen, constant]) : 'unknown';
  }
  if (variable !== undefined) {
    if (place !== 'adopt' || module.roles.get(variable) !== 'channel') return 'unknown';
    const adopted = channelType(module, variable, 'adopt');
    return adopted === channelType(module, variable, 'packet') ? `Channels['${variable}']` : adopted;
  }
  if (native === '\\cup') return unionOf(term.args.map(of));
  if (native === '\\' || native === '\\cap') return of(argOf(term, 0));
  if (native === 'SUBSET')
    return place === 'packet' ? "ReturnType<Linked<Types>['set']>" : `ReadonlyArray<${of(argOf(term, 0))}>`;
  if (native === 'Seq' || term.kind === 'product') return sequenceType;
  if (term.kind === 'set') return unionOf(term.args.map(literalType));
  if (term.kind === 'recordSet') {
    const fields = fieldsOf(term).map(([name, part]) => `${name}: ${of(part)}`);
    return `{ ${fields.join('; ')} }`;
  }
  if (term.kind !== 'functionSet') return nativeTypes[native] ?? 'unknown';
  const [domain, range] = [of(argOf(term, 0)), of(argOf(term, 1))];
  if (place === 'adopt') return `ReadonlyMap<${domain}, ${range}>`;
  // See `Table.fieldOf`.
  return `Record<${domain === 'number' ? `\`#\${number}\`` : 'string'}, ${range}>`;
};

/** The type of what the module's actions add to a channel. */
export const channelType = (module: LocalModule, channel: string, place: Place): string => {
  const senders = module.actions.filter((action) => effectsOf(action, module.roles).sends === channel);
  return unionOf(
    senders.flatMap(({ parameters }) => parameters.map(({ domain }) => elementType(module, domain, place))),
  );
};

/** The type of one node's value of a local variable, if `TypeOK` has `v \in [Nodes -> S]`. */
export const variableType = (module: LocalModule, name: string): string => {
  const set = declarationOf(module, name)?.set;
  return set?.kind === 'functionSet' ? elementType(module, argOf(set, 1), 'adopt') : 'unknown';
};
