/**
 * Translates expressions over one node's state to JavaScript. There is no translation for another node's state, a
 * ghost, or a channel outside a guard, so this is also the check of what an action reads.
 */
import type { ConstantUse } from '../../refinement/monitor/outline.js';
import { argOf, type Local, type Term, type TermOf } from '../modules/terms.js';
import type { Code, Kind } from './code.js';
import { functionCode, refuseInfinite } from './functions.js';
import { extendedHelpers } from './prelude.js';
import { misshapen, notLocal, propertyName, type Role, roleRemedy, unsupported } from './refusals.js';
import { sequenceCode, sequenceMember } from './sequences.js';
import {
  type Bound,
  boundsOf,
  constantOf,
  fieldsOf,
  isBinder,
  isInfinite,
  isLocal,
  mentions,
  nativeOf,
  opened,
  partsOf,
  textOf,
  variableOf,
} from './shapes.js';

/** What a translation finds out about the whole module. If it adds to this, its code is void and must be made again. */
export interface Findings {
  /** The constant sets that the code enumerates. */
  readonly listed: Set<string>;
  /**
   * The local variables that are functions and store only their changed values, each with its domain. The code may use
   * only single values of these.
   */
  readonly sparse: Map<string, Term>;
  /** Whether the code uses a sequence. Any function may then be one. */
  hasSequences: boolean;
  /** The constants that the code uses as sequences. */
  readonly sequences: Set<string>;
}

/** The findings before the first translation. */
export const noFindings = (): Findings => ({
  listed: new Set(),
  sparse: new Map(),
  hasSequences: false,
  sequences: new Set(),
});

const typeTests: Readonly<Record<string, (x: string) => string>> = {
  Nat: (x) => `(Number.isSafeInteger(${x}) && ${x} >= 0)`,
  Int: (x) => `Number.isSafeInteger(${x})`,
  BOOLEAN: (x) => `(typeof ${x} === 'boolean')`,
  STRING: (x) => `(typeof ${x} === 'string')`,
};

const truth = (text: string): Code => ({ text, kind: 'Boolean' });
const integer = (text: string): Code => ({ text, kind: 'Integer' });
const table = (elements: string): Code => ({ text: `set(${elements})`, kind: 'Set' });
const isScalar = ({ kind }: Code): boolean => kind === 'Boolean' || kind === 'Integer' || kind === 'String';

export class Expressions {
  /** The constants that the code uses. */
  readonly constants = new Map<string, ConstantUse>();
  /** Whether the code needs the helpers for functions. */
  usesFunctions = false;
  readonly findings: Findings;
  /** How often the code selects records by each field. */
  readonly #lookups = new Map<string, number>();
  readonly #quorumMembers = new Set<Local>();
  readonly #roles: ReadonlyMap<string, Role>;
  readonly #locals = new Map<Local, Code>();
  #node: Local | undefined;
  #names = 0;
  #isInGuard = false;

  constructor(roles: ReadonlyMap<string, Role>, findings: Findings = noFindings()) {
    this.#roles = roles;
    this.findings = findings;
  }

  /** The name of a helper for functions. */
  helper(name: string): string {
    this.usesFunctions = true;
    return this.hasSequences && extendedHelpers.includes(name) ? this.sequenceHelper(name) : name;
  }

  /** The name of a helper for sequences. */
  sequenceHelper(name: string): string {
    this.findings.hasSequences = true;
    return `lists.${name}`;
  }

  get hasSequences(): boolean {
    return this.findings.hasSequences;
  }

  /** The fields by which the code selects records, the best index first. `spares` follow those that it gains from. */
  keysWith(spares: readonly string[]): readonly string[] {
    const counts = new Map([...spares.map((field) => [field, 0] as const), ...this.#lookups]);
    return [...counts].sort((a, b) => b[1] - a[1]).map(([field]) => field);
  }

  /** Starts a function in which `node` is the monitor's own node. */
  begin(node: Local | undefined): void {
    this.#node = node;
    this.#names = 0;
    if (node !== undefined) this.#locals.set(node, { text: 'n' });
  }

  /** Gives a bound name its code, by default a new name. No TLA+ name has a `$`, so none can collide with it. */
  bind(local: Local, code: Code = { text: `${local.name.replace(/^\d/, '_$&')}$${++this.#names}` }): string {
    this.#locals.set(local, code);
    return code.text;
  }

  /** The test of a guard that has passed `channelsReadBy`. A channel stands for the node's received packets. */
  guard(term: Term): string {
    this.#isInGuard = true;
    const test = this.as('Boolean', term);
    this.#isInGuard = false;
    return test;
  }

  as(kind: Kind, term: Term): string {
    if (kind === 'Sequence') {
      const constant = opened(term).kind === 'call' ? constantOf(term) : undefined;
      if (constant !== undefined) this.findings.sequences.add(constant);
      this.findings.hasSequences = true;
    }
    const code = this.value(term);
    if (code.kind === kind) return code.text;
    return `as${kind === 'Record' && this.hasSequences ? 'Fields' : kind}(${code.text})`;
  }

  /** The value as a part of a record or set, which must not change when a variable does. */
  part(term: Term): string {
    const { text, isLive } = this.value(term);
    return isLive ? `copy(${text})` : text;
  }

  value(written: Term): Code {
    const term = opened(written);
    const test = (i: number): string => this.as('Boolean', argOf(term, i));
    if (this.#constantOf(term) !== undefined) return { text: `defined(${this.#constant(term, 'value')})` };
    if (term.kind === 'call' && constantOf(term) !== undefined)
      return { text: this.#constant(term, 'sequence'), kind: 'Sequence' };
    const sparse = this.sparseIn(term);
    if (sparse !== undefined) this.useWhole(sparse, written);
    const built = functionCode(this, term) ?? sequenceCode(this, term);
    if (built !== undefined) return built;
    switch (term.kind) {
      case 'value':
        if (typeof term.value === 'object') return { text: JSON.stringify(textOf(term)), kind: 'String' };
        return typeof term.value === 'boolean' ? truth(`${term.value}`) : integer(`(${term.value})`);
      case 'local':
        return this.#locals.get(term.local) ?? unsupported(term, `this use of ${term.local.name}`);
      case 'call':
        return this.#call(term);
      case 'and':
      case 'or':
        return truth(`(${term.args.map((_, i) => test(i)).join(term.kind === 'and' ? ' && ' : ' || ')})`);
      case 'not':
        return truth(`(!${test(0)})`);
      case 'implies':
        return truth(`(!${test(0)} || ${test(1)})`);
      case 'if': {
        const yes = this.value(argOf(term, 1));
        const no = this.value(argOf(term, 2));
        return { text: `(${test(0)} ? ${yes.text} : ${no.text})`, isLive: yes.isLive === true || no.isLive === true };
      }
      case 'set':
        return table(this.elements(term));
      case 'record': {
        const fields = fieldsOf(term).map(([name, value]) => `${name}: ${this.part(value)}`);
        return { text: `({ ${fields.join(', ')} })`, kind: 'Record' };
      }
      case 'index':
        return this.#index(term);
      case 'binder':
        if (term.form === 'filter') return table(this.select(term, true));
        if (term.form === 'map') return table(this.#mapped(boundsOf(term), argOf(term, -1)));
        if (term.form !== 'exists' && term.form !== 'forall') return unsupported(term);
        return truth(this.#quantifier(term, boundsOf(term)));
      default:
        return unsupported(term);
    }
  }

  /** The name of the sparse variable `v`, if `written` stands for `v[n]`. */
  sparseIn(written: Term): string | undefined {
    const term = opened(written);
    const isOwn = term.kind === 'index' && isLocal(argOf(term, 1), this.#node);
    const inLocal = term.kind === 'local' ? this.#locals.get(term.local)?.sparse : undefined;
    const variable = isOwn ? variableOf(argOf(term, 0)) : inLocal;
    return this.findings.sparse.has(variable ?? '') ? variable : undefined;
  }

  /** Notes that `place` needs all values of a sparse variable, which must therefore store them. */
  useWhole(variable: string, place: Term): void {
    refuseInfinite(place, this.findings.sparse.get(variable) as Term);
    this.findings.sparse.delete(variable);
  }

  /** The table of a set that is enumerated. */
  listed(set: Term): string {
    if (isInfinite(set)) misshapen(set, 'a monitor cannot enumerate an infinite set; use a finite one, such as 1..k');
    const constant = this.#constantOf(set);
    if (constant !== undefined) this.findings.listed.add(constant);
    return this.as('Set', set);
  }

  /** An array with the elements of `{e : x \in S, y \in T}`. */
  #mapped([first, ...rest]: readonly Bound[], body: Term): string {
    if (first === undefined) return `[${this.part(body)}]`;
    const from = this.listed(first.domain);
    return `${from}.toJSON().flatMap((${this.bind(first.local)}) => ${this.#mapped(rest, body)})`;
  }

  /** An array with the elements of a set. */
  elements(written: Term): string {
    const term = opened(written);
    if (term.kind !== 'set') return `${this.as('Set', term)}.toJSON()`;
    return `[${term.args.map((arg) => this.part(arg)).join(', ')}]`;
  }

  /** An array with the elements that `{x \in S : P}` keeps, or with those that it drops. */
  select(filter: TermOf<'binder'>, keeps: boolean): string {
    const { local, domain } = boundsOf(filter)[0] as Bound;
    const body = argOf(filter, -1);
    const from = this.as('Set', domain);
    const test = `(${this.bind(local)}) => ${keeps ? '' : '!'}${this.as('Boolean', body)}`;
    return `${from}.select(${test}${this.#lookup(local, body, keeps)})`;
  }

  /** An array with the elements of `A \ B` or `A \cap B`, as `isInSecond` says. */
  selectBy(term: Term, isInSecond: boolean): string {
    const x = this.bind({ name: 'x', arity: 0 });
    const test = this.member(x, argOf(term, 1));
    return `${this.as('Set', argOf(term, 0))}.select((${x}) => ${isInSecond ? '' : '!'}${test})`;
  }

  /** Tests whether `x` is in a set, which may be infinite. */
  member(x: string, written: Term): string {
    const term = opened(written);
    const native = nativeOf(term) ?? '';
    const inArg = (i: number): string => this.member(x, argOf(term, i));
    const limit = (i: number): string => this.as('Integer', argOf(term, i));
    if (Object.hasOwn(typeTests, native)) return typeTests[native]?.(x) as string;
    if (native === '..') return `(Number.isSafeInteger(${x}) && ${limit(0)} <= ${x} && ${x} <= ${limit(1)})`;
    if (native === '\\cup') return `(${inArg(0)} || ${inArg(1)})`;
    if (native === '\\cap') return `(${inArg(0)} && ${inArg(1)})`;
    if (native === '\\') return `(${inArg(0)} && !${inArg(1)})`;
    if (native === 'SUBSET') return `(isSet(${x}) && ${this.#subset(x, argOf(term, 0))})`;
    if (native === 'DOMAIN') return `${this.helper('inDomain')}(${this.value(argOf(term, 0)).text}, ${x})`;
    const ofSequence = sequenceMember(this, x, term);
    if (ofSequence !== undefined) return ofSequence;
    if (this.#isUnlisted(term)) return `asBoolean(apply(${this.#constant(term, 'set')}, ${x}))`;
    if (term.kind === 'functionSet') {
      const y = this.bind({ name: 'y', arity: 0 });
      const test = `(${y}) => ${this.member(y, argOf(term, 1))}`;
      return `${this.helper('isFunctionOn')}(${x}, ${this.listed(argOf(term, 0))}, ${test})`;
    }
    if (term.kind !== 'recordSet') return `${this.as('Set', term)}.has(${x})`;
    const tests = fieldsOf(term).map(
      ([name, set]) => `${x}.${name} !== undefined && ${this.member(`${x}.${name}`, set)}`,
    );
    return `(fieldCount(${x}) === ${tests.length} && ${tests.join(' && ')})`;
  }

  /** Like `constantOf`, but not for a sequence. The link gives all its items, so it is read like a variable. */
  #constantOf(term: Term): string | undefined {
    const constant = constantOf(term);
    return this.findings.sequences.has(constant ?? '') ? undefined : constant;
  }

  #isUnlisted(set: Term): boolean {
    const constant = this.#constantOf(set);
    return constant !== undefined && !this.findings.listed.has(constant);
  }

  #subset(subset: string, set: Term): string {
    const x = this.bind({ name: 'x', arity: 0 });
    return `(!${subset}.some((${x}) => !${this.member(x, set)}))`;
  }

  #call(term: TermOf<'call'>): Code {
    const variable = variableOf(term);
    if (this.#isInGuard && this.#roles.get(variable ?? '') === 'channel')
      return { text: `S.${variable}`, kind: 'Set', isLive: true };
    if (variable !== undefined) return this.#refuseReading(term, variable);
    const name = nativeOf(term);
    const left = argOf(term, 0);
    const right = argOf(term, 1);
    const operands = (separator: string): string => term.args.map((arg) => this.as('Integer', arg)).join(separator);
    switch (name) {
      case '=':
      case '#': {
        const a = this.value(left);
        const b = this.value(right);
        const equal = isScalar(a) || isScalar(b) ? `(${a.text} === ${b.text})` : `same(${a.text}, ${b.text})`;
        return truth(name === '=' ? equal : `(!${equal})`);
      }
      case '<=>':
        return truth(`(${this.as('Boolean', left)} === ${this.as('Boolean', right)})`);
      case '<':
      case '>':
      case '<=':
      case '>=':
        return truth(`(${operands(` ${name} `)})`);
      case '+':
      case '-':
      case '*':
        return integer(`asInteger(${operands(` ${name} `)})`);
      case '-.':
        return integer(`(0 - ${operands('')})`);
      case '\\div':
        return integer(`asInteger(Math.floor(${operands(' / ')}))`);
      case '%':
        return integer(`modulo(${operands(', ')})`);
      case '\\in':
        return truth(this.member(this.value(left).text, right));
      case '\\notin':
        return truth(`(!${this.member(this.value(left).text, right)})`);
      case '\\subseteq':
        return truth(this.#subset(this.as('Set', left), right));
      case '\\cup':
        return table(`[...${this.elements(left)}, ...${this.elements(right)}]`);
      case '\\cap':
      case '\\':
        return table(this.selectBy(term, name === '\\cap'));
      case 'Cardinality':
        return integer(`${this.as('Set', left)}.size`);
      case 'DOMAIN':
        return { text: `${this.helper('domainOf')}(${this.value(left).text})`, kind: 'Set' };
      case '..':
        return { text: `${this.helper('range')}(${operands(', ')})`, kind: 'Set' };
      case 'BOOLEAN':
        return table('[false, true]');
      default:
        return unsupported(term);
    }
  }

  #refuseReading(term: Term, variable: string): never {
    const role = this.#roles.get(variable) as Role;
    if (role === 'local') return notLocal(term, role, `this reads ${variable} of all nodes`);
    const remedy =
      role === 'channel'
        ? 'Pass the value as an argument, and test it in a guard'
        : `If a node holds ${variable}, start it as [n \\in Nodes |-> e], and read ${variable}[n]`;
    return notLocal(term, role, `this reads the ${role} ${variable}`, remedy);
  }

  #index(term: Term): Code {
    const target = argOf(term, 0);
    const variable = variableOf(target);
    if (variable !== undefined && this.#roles.get(variable) === 'local') {
      if (isLocal(argOf(term, 1), this.#node)) return { text: `S.${variable}`, isLive: true };
      const remedy = constantOf(argOf(term, 1)) === undefined ? undefined : roleRemedy;
      return notLocal(term, 'local', `this reads ${variable} of another node`, remedy);
    }
    const key = (): string => this.value(argOf(term, 1)).text;
    const sparse = this.sparseIn(target);
    if (sparse !== undefined) return { text: `${sparse}$sparse.at(S.${sparse}, ${key()})` };
    const field = textOf(argOf(term, 1));
    const record = field === undefined && this.hasSequences ? this.value(target).text : this.as('Record', target);
    if (field === undefined) return { text: `${this.helper('valueAt')}(${record}, ${key()})` };
    return { text: `(${record}.${propertyName(term, field)} ?? missing())` };
  }

  /** A set with only one use may be a predicate or a test for quorums. With several, the link lists its elements. */
  #constant(written: Term, wanted: ConstantUse): string {
    const term = opened(written);
    const apply = this.hasSequences ? this.helper('apply') : 'apply';
    if (term.kind === 'index')
      return `${apply}(${this.#constant(argOf(term, 0), 'function')}, ${this.value(argOf(term, 1)).text})`;
    const name = propertyName(term, constantOf(term) as string);
    if (term.args.length > 0) unsupported(term, `the constant operator ${name}`);
    if (wanted === 'sequence') {
      this.constants.set(name, wanted);
      return `K.${name}`;
    }
    const use = wanted !== 'function' && this.findings.listed.has(name) ? 'elements' : wanted;
    const earlier = this.constants.get(name) ?? use;
    if (earlier !== use && [earlier, use].includes('function'))
      misshapen(
        term,
        `the constant ${name} is both applied and used whole; declare a second constant for one of these`,
      );
    if (earlier !== use) this.findings.listed.add(name);
    this.constants.set(name, use);
    return `K.${name}`;
  }

  #quantifier(term: TermOf<'binder'>, [first, ...rest]: readonly Bound[]): string {
    const body = argOf(term, -1);
    if (first === undefined) return this.as('Boolean', body);
    const quorum = this.#isUnlisted(first.domain) ? this.#quorum(term) : undefined;
    if (quorum !== undefined) return quorum;
    const isExists = term.form === 'exists';
    const not = isExists ? '' : '!';
    const from = this.listed(first.domain);
    const test = `(${this.bind(first.local)}) => ${not}${this.#quantifier(term, rest)}`;
    return `(${not}${from}.some(${test}${rest.length === 0 ? this.#lookup(first.local, body, isExists) : ''}))`;
  }

  /** The link decides whether the members that satisfy `P` include a quorum, so no quorum is ever enumerated. */
  #quorum(term: TermOf<'binder'>): string | undefined {
    const [quorum, other] = boundsOf(term) as [Bound, Bound?];
    const all = opened(argOf(term, -1));
    const [member, another] = isBinder(all, 'forall') ? boundsOf(all) : [];
    const members = nativeOf(all) === '\\subseteq' ? argOf(all, 0) : member?.domain;
    if (term.form !== 'exists' || other !== undefined || another !== undefined || members === undefined)
      return undefined;
    if (!isLocal(members, quorum.local) || mentions(argOf(all, -1), quorum.local)) return undefined;
    if (member !== undefined) this.#quorumMembers.add(member.local);
    const x = this.bind(member?.local ?? { name: 'x', arity: 0 });
    const test = `(${x}) => ${member ? this.as('Boolean', argOf(all, -1)) : this.member(x, argOf(all, -1))}`;
    return `asBoolean(defined(${this.#constant(quorum.domain, 'quorums')}).within(${test}))`;
  }

  /** If `test` can be `result` only where `x.f = e`, the arguments that make a table visit only those records. */
  #lookup(x: Local, test: Term, result: boolean): string {
    const [term] = result ? partsOf('and', test) : [opened(test)];
    if (term?.kind === 'implies' && !result) return this.#lookup(x, argOf(term, 0), true);
    if (term === undefined || nativeOf(term) !== (result ? '=' : '#')) return '';
    const left = opened(argOf(term, 0));
    const field = left.kind === 'index' && isLocal(argOf(left, 0), x) ? textOf(argOf(left, 1)) : undefined;
    if (field === undefined || mentions(argOf(term, 1), x)) return '';
    // A field that names a member of a quorum has only a few values, so it makes a poor index.
    const isMember = [...this.#quorumMembers].some((member) => isLocal(argOf(term, 1), member));
    this.#lookups.set(field, isMember ? Number.MIN_SAFE_INTEGER : (this.#lookups.get(field) ?? 0) + 1);
    return `, '${field}', () => ${this.value(argOf(term, 1)).text}`;
  }
}
