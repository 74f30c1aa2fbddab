/**
 * Generates code for the terms that bind locals: quantifiers, CHOOSE, set and function constructors, EXCEPT, LAMBDA.
 */
import { argOf, type Local, type Pattern, type Term, type TermOf } from '../modules/terms.js';
import type { Span } from '../syntax/source.js';
import { asTuple } from '../values/expect.js';
import { indexOfKey, mapped, recursiveFunction, tableAround, updated } from '../values/functions.js';
import { cartesianProduct } from '../values/products.js';
import { collect, filtered, setOf, streamOf } from '../values/sets.js';
import { type Emitter, type Place, withLocals } from './emitter.js';
import { countStep } from './remembered.js';
import { noChoice, warnOfMissingField } from './support.js';

type Binder = TermOf<'binder'>;

const bindValues = (place: Place, locals: readonly Local[], names: readonly string[]): Place =>
  withLocals(
    place,
    locals,
    names.map((name) => ({ name, isLazy: false })),
  );

const componentsOf = ({ code }: Emitter, tuple: string, count: number, span: Span): string[] => {
  const components = code.call(span, asTuple, tuple, `${count}`);
  return Array.from({ length: count }, (_, i) => code.define(`${components}[${i}]`));
};

/** The place in which `pattern` is bound to the value `element`. */
const bindPattern = (
  emitter: Emitter,
  { locals, isTuple }: Pattern,
  element: string,
  span: Span,
  place: Place,
): Place => bindValues(place, locals, isTuple ? componentsOf(emitter, element, locals.length, span) : [element]);

/** Writes a loop over the iterable `items`. */
export const loopOver = (emitter: Emitter, items: string, body: (element: string) => void): void => {
  const element = emitter.code.fresh('v');
  emitter.code.nest(`for (const ${element} of ${items}) {`, () => {
    countStep(emitter);
    body(element);
  });
};

/** Writes one loop for each of the binder's domains. `body` also gets the innermost element. */
export const forEachBinding = (
  emitter: Emitter,
  term: Binder,
  place: Place,
  body: (inner: Place, element: string) => void,
): void => {
  // Each assignment in PlusCal becomes `\E x \in {e}`, so that form must not build a set.
  const lists = term.args
    .slice(0, -1)
    .map((domain) =>
      domain.kind === 'set' && domain.args.length === 1
        ? emitter.code.define(`[${emitter.value(argOf(domain, 0), place)}]`)
        : emitter.code.call(domain.span, streamOf, emitter.value(domain, place)),
    );
  const loop = (depth: number, outer: Place): void =>
    loopOver(emitter, lists[depth] as string, (element) => {
      const inner = bindPattern(emitter, term.patterns[depth] as Pattern, element, term.span, outer);
      if (depth + 1 < lists.length) loop(depth + 1, inner);
      else body(inner, element);
    });
  loop(0, place);
};

/** The binder's domains as one set: their product, if there are several. */
export const jointDomain = (emitter: Emitter, term: Binder, place: Place): string => {
  const domains = term.args.slice(0, -1).map((domain) => emitter.value(domain, place));
  return domains.length === 1
    ? (domains[0] as string)
    : emitter.code.call(term.span, cartesianProduct, `[${domains.join(', ')}]`);
};

/** The place in which the binder's patterns are bound to an element of `jointDomain`. */
export const bindJointly = (emitter: Emitter, term: Binder, element: string, place: Place): Place => {
  const count = term.args.length - 1;
  const elements = count === 1 ? [element] : componentsOf(emitter, element, count, term.span);
  return elements.reduce(
    (outer, part, i) => bindPattern(emitter, term.patterns[i] as Pattern, part, term.span, outer),
    place,
  );
};

const closure = (emitter: Emitter, parameterCount: number, body: (parameters: string[]) => string): string => {
  const { code } = emitter;
  const name = code.fresh('v');
  const parameters = Array.from({ length: parameterCount }, () => code.fresh('p'));
  const fill = (): void => {
    countStep(emitter);
    code.line(`return ${body(parameters)};`);
  };
  code.nest(`const ${name} = (${parameters.join(', ')}) => {`, fill, '};');
  return name;
};

const quantifier = (emitter: Emitter, term: Binder, place: Place): string => {
  const { code } = emitter;
  const isUniversal = term.form === 'forall';
  const [result, label] = [code.fresh('v'), code.fresh('b')];
  code.nest(`let ${result} = ${isUniversal}; ${label}: {`, () =>
    forEachBinding(emitter, term, place, (inner) => {
      const holds = emitter.test(argOf(term, -1), inner);
      code.line(`if (${isUniversal ? '!' : ''}${holds}) { ${result} = ${!isUniversal}; break ${label}; }`);
    }),
  );
  return result;
};

const choose = (emitter: Emitter, term: Binder, place: Place): string => {
  const { code } = emitter;
  const set = jointDomain(emitter, term, place);
  const [result, label] = [code.fresh('v'), code.fresh('b')];
  code.nest(`let ${result}; ${label}: {`, () => {
    loopOver(emitter, code.call(argOf(term, 0).span, streamOf, set), (element) => {
      const holds = emitter.test(argOf(term, -1), bindJointly(emitter, term, element, place));
      code.line(`if (${holds}) { ${result} = ${element}; break ${label}; }`);
    });
    code.call(term.span, noChoice, set);
  });
  return result;
};

/** An array of the values of `{body : x \in S}`, with duplicates. */
export const mappedList = (emitter: Emitter, term: Binder, place: Place): string => {
  const { code } = emitter;
  const list = code.define('[]');
  forEachBinding(emitter, term, place, (inner) =>
    code.call(term.span, collect, list, emitter.value(argOf(term, -1), inner)),
  );
  return list;
};

/** A path that leaves the domain changes nothing, and its new value is not evaluated. */
const except = (emitter: Emitter, term: Binder, place: Place): string => {
  const { code } = emitter;
  const target = emitter.value(argOf(term, 0), place);
  const result = code.fresh('v');
  code.line(`let ${result} = ${target};`);
  const descend = (value: string, path: readonly Term[], rebuild: (inner: string) => string): void => {
    const [key, ...rest] = path;
    if (key === undefined) {
      const inner = bindPattern(emitter, term.patterns[0] as Pattern, value, term.span, place);
      code.line(`${result} = ${rebuild(emitter.value(argOf(term, -1), inner))};`);
      return;
    }
    const at = emitter.value(key, place);
    const needsOld =
      rest.length > 0 || emitter.analysis.of(argOf(term, -1)).free.has(term.patterns[0]?.locals[0] as Local);
    const f = code.call(term.span, tableAround, value, at, `${needsOld}`);
    const index = code.call(key.span, indexOfKey, f, at);
    code.nest(`if (${index} >= 0) {`, () =>
      descend(code.define(`${f}.values[${index}]`), rest, (inner) =>
        rebuild(`${code.use(updated)}(${value}, ${f}, ${index}, ${inner})`),
      ),
    );
    if (!key.span.source.isBuiltIn)
      code.line(
        `else ${code.use(warnOfMissingField)}(${code.use(emitter.runtime)}, ${code.use(key.span)}, ${value}, ${at});`,
      );
  };
  descend(target, term.args.slice(1, -1), (inner) => inner);
  return result;
};

export const binderValue = (emitter: Emitter, term: Binder, place: Place): string => {
  const { code } = emitter;
  const body = argOf(term, -1);
  const last = term.patterns.at(-1) as Pattern;
  const overDomain = (
    helper: object,
    parameterCount: number,
    write: (inner: Place, self: string) => string,
  ): string => {
    const domain = jointDomain(emitter, term, place);
    const compute = closure(emitter, parameterCount, ([key, self]) =>
      write(bindJointly(emitter, term, key as string, place), self as string),
    );
    return code.call(term.span, helper, domain, compute, code.use(code.site));
  };
  switch (term.form) {
    case 'forall':
    case 'exists':
      return quantifier(emitter, term, place);
    case 'choose':
      return choose(emitter, term, place);
    case 'map':
      return code.call(term.span, setOf, mappedList(emitter, term, place));
    case 'filter':
      return overDomain(filtered, 1, (inner) => emitter.test(body, inner));
    case 'function':
      return overDomain(mapped, 1, (inner) => emitter.value(body, inner));
    case 'recursiveFunction':
      return overDomain(recursiveFunction, 2, (inner, self) =>
        emitter.value(body, bindValues(inner, last.locals, [self])),
      );
    case 'except':
      return except(emitter, term, place);
    case 'lambda':
      return closure(emitter, last.locals.length, (names) =>
        emitter.value(
          body,
          withLocals(
            place,
            last.locals,
            names.map((name) => ({ name, isLazy: true })),
          ),
        ),
      );
  }
};
