/** Generates the caches that keep values from being computed again: for constants, for states, and for arguments. */
import { coreOperators } from '../library/core.js';
import { levels } from '../modules/facts.js';
import type { Operator, Term } from '../modules/terms.js';
import { evaluation, type Value } from '../values/value.js';
import { constantFrame, type Emitter, type Home, type Place, type Shared, topPlace } from './emitter.js';

/** The value of a constant. Its random draws and its reads of a log do not belong to the step that first needs it. */
const constantValue = ({ constants, runtime, results }: Shared, key: Term | Operator, compute: () => Value): Value => {
  const known = constants.get(key);
  if (known !== undefined) return known;
  const { draws, state, inputs } = runtime;
  const { furthest } = inputs;
  const { numbersSets } = evaluation;
  runtime.draws = Math.imul(key.span.start, 0x9e3779b1);
  runtime.state = [];
  evaluation.numbersSets = results !== undefined;
  try {
    const value = compute();
    constants.set(key, value);
    return value;
  } finally {
    runtime.draws = draws;
    runtime.state = state;
    inputs.furthest = furthest;
    evaluation.numbersSets = numbersSets;
  }
};

/** A constant term or definition, evaluated when it is first needed. */
export const cachedConstant = (emitter: Emitter, key: Term | Operator, write: (place: Place) => string): string => {
  const { code } = emitter;
  let expression = emitter.cached.get(key);
  if (expression === undefined) {
    const name = code.fresh('c');
    const compute = `${code.use(constantValue)}(${code.use(emitter)}, ${code.use(key)}, ${name}f)`;
    expression = `${name} ?? (${name} = ${compute})`;
    emitter.cached.set(key, expression);
    code.into(code.top, () =>
      code.nest(`var ${name}; function ${name}f() {`, () =>
        code.line(`return ${write(topPlace(constantFrame, true))};`),
      ),
    );
  }
  return code.define(expression);
};

/** Keeps the values for the last two complete states, because refinement mappings are evaluated again and again. */
const writeStateCache = (emitter: Emitter, body: Term, place: Place): void => {
  const { code } = emitter;
  const [state, newer, older] = [place.frame.current.name, code.fresh('c'), code.fresh('c')];
  code.top.push(`var ${newer}, ${newer}v, ${older}, ${older}v;`);
  const remember = (value: string): string =>
    `${older} = ${newer}; ${older}v = ${newer}v; ${newer} = ${state}; ${newer}v = ${value};`;
  code.line(`if (${state} === ${newer}) return ${newer}v;`);
  code.line(`if (${state} === ${older}) { const found = ${older}v; ${remember('found')} return found; }`);
  const value = emitter.value(body, place);
  code.line(`if (${state}.length === ${emitter.variableCount}) { ${remember(value)} }`);
  code.line(`return ${value};`);
};

const recentCallsMax = 16;

/** The results of an operator's last calls, by the identity of their arguments. */
class RecentCalls {
  readonly #calls: { readonly args: readonly Value[]; readonly result: Value }[] = [];
  #next = 0;

  recall(args: readonly Value[]): Value | undefined {
    return this.#calls.find((call) => call.args.every((arg, i) => arg === args[i]))?.result;
  }

  remember(args: readonly Value[], result: Value): Value {
    this.#calls[this.#next] = { args, result };
    this.#next = (this.#next + 1) % recentCallsMax;
    return result;
  }
}

/** Whether the term builds a set that is much larger than its parts. */
const buildsLargeSet = (term: Term): boolean =>
  term.kind === 'functionSet' ||
  term.kind === 'recordSet' ||
  (term.kind === 'call' && term.operator.native === coreOperators.SUBSET) ||
  term.args.some(buildsLargeSet);

/** Writes the body of the function that computes an operator's value. */
export const writeValueBody = (emitter: Emitter, operator: Operator, home: Home, place: Place): void => {
  const { code, analysis } = emitter;
  const body = operator.body as Term;
  const { level, isImpure, free, needed } = analysis.ofBody(operator);
  const used = operator.parameters.filter((local) => free.has(local));
  const isCacheable = home.block === code.top && !isImpure;
  if (isCacheable && level === levels.state && used.length === 0) writeStateCache(emitter, body, place);
  else if (
    isCacheable &&
    level === levels.constant &&
    used.every((local) => local.arity === 0 && needed.has(local)) &&
    buildsLargeSet(body)
  ) {
    const calls = code.use(new RecentCalls());
    const args = code.define(`[${used.map((local) => place.locals.get(local)?.name).join(', ')}]`);
    const known = code.define(`${calls}.recall(${args})`);
    code.line(`if (${known} !== undefined) return ${known};`);
    code.line(`return ${calls}.remember(${args}, ${emitter.value(body, place)});`);
  } else code.line(`return ${emitter.value(body, place)};`);
};
