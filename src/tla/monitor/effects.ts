/** Splits an action into its guards and its writes, and checks that it writes only what its node may write. */
import { argOf, type Term } from '../modules/terms.js';
import { type Update, updatesOf } from './functions.js';
import type { Action } from './local-module.js';
import { channelsReadBy } from './received.js';
import { misshapen, notLocal, type Role, roleRemedy } from './refusals.js';
import { bare, constantOf, isLocal, nativeOf, opened, partsOf, primeIn, variableOf } from './shapes.js';

/** `v' = [v EXCEPT ![n] = e, ![n][k] = e]` */
export interface Write {
  readonly variable: string;
  readonly conjunct: Term;
  /** Their paths begin after the `[n]`. */
  readonly updates: readonly Update[];
}

/** What an action requires and does. Assignments to ghosts are left out. */
export interface Effects {
  /** The conjuncts without primes, as they are written. */
  readonly guards: readonly Term[];
  readonly writes: readonly Write[];
  /** The channel to which the action adds its argument. */
  readonly sends: string | undefined;
  /** The channel from which the action takes its argument. */
  readonly receives: string | undefined;
  /** The channels that its guards read. */
  readonly reads: readonly string[];
}

export type Step = Action & Effects;

type Roles = ReadonlyMap<string, Role>;

/** A guard stays one conjunct even if it is a definition, so that a refusal quotes the action's own text. */
export const conjunctsOf = (written: Term): readonly Term[] => {
  const term = primeIn(written) === undefined ? bare(written) : opened(written);
  return term.kind === 'and' ? term.args.flatMap(conjunctsOf) : [term];
};

/** The variable `v`, if the term is `v' = e`. */
export const assignedBy = (term: Term): string | undefined => {
  const left = nativeOf(term) === '=' ? opened(argOf(term, 0)) : undefined;
  return left?.kind === 'prime' ? variableOf(argOf(left, 0)) : undefined;
};

/** A prime that is not the left side of an assignment constrains the next state in a way that no monitor checks. */
const refusePrime = (term: Term, roles: Roles, where: string): void => {
  const prime = primeIn(term);
  if (prime === undefined) return;
  const variable = prime.kind === 'prime' ? variableOf(argOf(prime, 0)) : undefined;
  const role = roles.get(variable ?? '') ?? 'local';
  if (role !== 'local') notLocal(prime, role, `${where} depends on the next value of the ${role} ${variable}`);
  misshapen(
    prime,
    `${where} refers to the next state; write each action as a conjunction of guards, v' = e and UNCHANGED`,
  );
};

const writeOf = ({ name, node }: Action, variable: string, conjunct: Term): Write => {
  const { base, updates } = updatesOf(argOf(conjunct, 1));
  if (variableOf(base) !== variable)
    return notLocal(conjunct, 'local', `this may change ${variable} of any node; write [${variable} EXCEPT ![n] = e]`);
  if (node === undefined)
    notLocal(
      conjunct,
      'local',
      `this writes ${variable}, but no argument of ${name} ranges over all of Nodes`,
      roleRemedy,
    );
  const other = updates.map(({ path }) => path[0] as Term).find((index) => !isLocal(index, node));
  if (other !== undefined) {
    const remedy = constantOf(other) === undefined ? undefined : roleRemedy;
    notLocal(conjunct, 'local', `this writes ${variable} of another node than the one that takes the action`, remedy);
  }
  return { variable, conjunct, updates: updates.map((update) => ({ ...update, path: update.path.slice(1) })) };
};

const addsArgument = ({ parameters }: Action, channel: string, value: Term): boolean => {
  if (nativeOf(value) !== '\\cup' || variableOf(argOf(value, 0)) !== channel || parameters.length !== 1) return false;
  const added = opened(argOf(value, 1));
  return added.kind === 'set' && added.args.length === 1 && isLocal(argOf(added, 0), parameters[0]?.local);
};

const receivedBy = ({ name, call, parameters }: Action, roles: Roles): string | undefined => {
  const channel = parameters.map(({ domain }) => variableOf(domain) ?? '').find((one) => roles.get(one) === 'channel');
  if (channel !== undefined && parameters.length > 1)
    notLocal(call, 'channel', `${name} receives from ${channel}, and has a further argument`);
  return channel;
};

/** Throws a `TlaError` if the action breaks a rule by what it writes. */
export const effectsOf = (action: Action, roles: Roles): Effects => {
  const receives = receivedBy(action, roles);
  const guards: Term[] = [];
  const writes: Write[] = [];
  const assigned = new Set<string>();
  let sends: string | undefined;
  const assign = (term: Term, variable: string): void => {
    // The second conjunct would be a guard on the first one's value.
    const role = roles.get(variable) as Role;
    if (assigned.has(variable) && role !== 'local') notLocal(term, role, `${action.name} assigns ${variable} twice`);
    if (assigned.has(variable)) misshapen(term, `${action.name} assigns ${variable} twice; remove one of the two`);
    assigned.add(variable);
  };
  for (const term of conjunctsOf(opened(action.call))) {
    const variable = assignedBy(term);
    if (term.kind === 'unchanged') {
      for (const part of partsOf('tuple', argOf(term, 0)))
        assign(term, variableOf(part) ?? misshapen(part, 'UNCHANGED must list whole variables'));
    } else if (variable === undefined) {
      refusePrime(term, roles, 'a guard');
      guards.push(term);
    } else {
      const value = opened(argOf(term, 1));
      assign(term, variable);
      refusePrime(value, roles, `the new value of ${variable}`);
      if (variableOf(value) === variable || roles.get(variable) === 'ghost') continue;
      if (roles.get(variable) === 'local') writes.push(writeOf(action, variable, term));
      else if (!addsArgument(action, variable, value))
        notLocal(
          term,
          'channel',
          `expected ${variable}' = ${variable} \\cup {m}, where m is the only argument besides the node`,
        );
      else if ((sends ?? receives) !== undefined)
        notLocal(term, 'channel', `${action.name} already uses the channel ${sends ?? receives}; split the action`);
      else sends = variable;
    }
  }
  for (const variable of roles.keys())
    if (!assigned.has(variable))
      misshapen(action.call, `${action.name} does not assign ${variable}; add it to UNCHANGED, or pass --unchanged`);
  return { guards, writes, sends, receives, reads: guards.flatMap((guard) => channelsReadBy(guard, roles)) };
};
