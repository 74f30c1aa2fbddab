/** Every built-in operator agrees with a plain definition. */

import { expect, it } from 'vitest';
import { optionalModules, standardModules } from '../../src/tla/library/modules.js';
import { asSet, elementsOf } from '../../src/tla/values/expect.js';
import { countOf, elementAt, setOf } from '../../src/tla/values/sets.js';
import { brief } from '../../src/tla/values/show.js';
import { domains, helpers, laws } from './plain-definitions.js';
import { specOf, termOf } from './specs.js';

/** The set of the values for which a law is false. */
const counterexamplesOf = (law: string): string => {
  const used = Object.entries(domains).filter(([name]) => new RegExp(`\\b${name}\\b`).test(law));
  const bounds = ['once \\in {0}', ...used.map(([name, domain]) => `${name} \\in ${domain}`)];
  return `UNION {IF ${law} THEN {} ELSE {<<${used.map(([name]) => name).join()}>>} : ${bounds.join()}}`;
};

it.each(Object.entries(laws))(
  'the operators of %s agree with their plain definitions',
  { timeout: 60_000 },
  (module, text) => {
    const lines = text.trim().split('\n');
    const definitions = lines.map((law, i) => `Law${i} == ${counterexamplesOf(law)}`);
    const spec = specOf(
      [`EXTENDS Integers, Sequences, FiniteSets, TLC, ${module}`, helpers, ...definitions].join('\n'),
    );
    const compiled = lines.map((law, i) => [law, spec.compiler.value(termOf(spec, `Law${i}`), [], true)] as const);
    for (const [law, evaluate] of compiled) expect.soft(brief(evaluate([])), law).toBe('{}');
  },
);

it('every operator has a law, unless it reads files or is refused', () => {
  for (const module of [...standardModules.keys(), ...optionalModules.keys()])
    for (const [name, meaning] of specOf(`EXTENDS ${module}`).modules.scope.names) {
      if (meaning.kind !== 'operator' || !meaning.operator.span.source.path.endsWith(` ${module}`)) continue;
      const { native } = meaning.operator;
      const text = laws[module] ?? '';
      const hasLaw = /^\w/.test(name) ? text.split(/\W/).includes(name) : text.includes(name.replace('-.', '-'));
      if (!hasLaw && native?.dependsOn !== 'files')
        expect.soft(() => native?.run(), `${module}!${name}`).toThrow('is not supported');
    }
});

it.each(['SUBSET (1..5)', 'kSubset(3, 1..6)', '[1..2 -> SUBSET {1, 2}]', '(70..72) \\X BOOLEAN', '[{} -> {1}]'])(
  'sampling reaches each element of %s by exactly one index',
  (expression) => {
    const spec = specOf(`EXTENDS FiniteSetsExt\nSet == ${expression}`);
    const set = asSet(spec.compiler.constant(termOf(spec, 'Set')));
    const byIndex = Array.from({ length: Number(countOf(set)) }, (_, i) => elementAt(set, BigInt(i)));
    expect(byIndex.map(brief)).toEqual(elementsOf(setOf([...elementsOf(set)])).map(brief));
  },
);
