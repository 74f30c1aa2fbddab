/** The compiled evaluator agrees with a plain interpreter on random expressions and actions. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { StateCodec } from '../../src/tla/model/state-codec.js';
import { Cursor } from '../../src/tla/syntax/cursor.js';
import { ExpressionParser } from '../../src/tla/syntax/expressions.js';
import { tokenize } from '../../src/tla/syntax/lexer.js';
import { Source } from '../../src/tla/syntax/source.js';
import type { Expression } from '../../src/tla/syntax/tree.js';
import { asFunction } from '../../src/tla/values/expect.js';
import { entriesOf } from '../../src/tla/values/functions.js';
import { hashA, hashB } from '../../src/tla/values/hash.js';
import { Atom, itemsOf, SetValue, type Value } from '../../src/tla/values/value.js';
import { sized } from '../campaign-size.js';
import { interpret, NoValue, type Plain, textOf } from './interpreter.js';
import { Expressions, types } from './random-expressions.js';
import { specOf, termOf } from './specs.js';

const header = 'EXTENDS Integers, Sequences, FiniteSets, TLC\nVARIABLES x, y';
const states = [0, 1, 2].flatMap((x) => [0, 1, 2].map((y) => ({ x, y })));
const seeds = Number(process.env.TLA_SEEDS ?? sized(200, 600));

const parsed = (text: string): Expression =>
  new ExpressionParser(
    new Cursor(tokenize({ source: new Source('test', text), start: 0, end: text.length }).tokens),
  ).expression();

const plainOf = (value: Value): Plain => {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.text;
  if (value instanceof SetValue) return { set: itemsOf(value).map(plainOf) };
  return { pairs: entriesOf(asFunction(value)).map(([key, item]) => [plainOf(key), plainOf(item)]) };
};

/** `undefined` if the interpreter finds no value. The compiled code is lazier, so it may then have one. */
const unlessUndefined = <T>(compute: () => T): T | undefined => {
  try {
    return compute();
  } catch (error) {
    if (error instanceof NoValue) return undefined;
    throw error;
  }
};

describe('the compiled evaluator', { timeout: 300_000 }, () => {
  it('computes the values that the interpreter computes', () => {
    let compared = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new Random(seed);
      const text = new Expressions(random).value(random.pick(types), 5);
      const spec = specOf(`${header}\nResult == ${text}`);
      const evaluate = spec.compiler.value(termOf(spec, 'Result'), [], true);
      // Several steps for one program, so that a cache which outlives its state is noticed.
      for (let i = 0; i < 4; i++) {
        const [state, next] = [random.pick(states), random.pick(states)];
        const expected = unlessUndefined(() => interpret(parsed(text), state, next, states));
        if (expected === undefined) continue;
        const where = `seed ${seed}, ${JSON.stringify([state, next])}: ${text}`;
        let value: Value = false;
        expect(() => {
          value = evaluate([state.x, state.y], [next.x, next.y]);
        }, where).not.toThrow();
        expect(textOf(plainOf(value)), where).toBe(textOf(expected));
        // A hash that was updated step by step equals one that is computed from scratch.
        const codec = new StateCodec();
        const copy = codec.decode(codec.encode([[value]]))[0]?.[0] as Value;
        expect([hashA(value), hashB(value)], where).toEqual([hashA(copy), hashB(copy)]);
        compared++;
      }
    }
    expect(compared).toBeGreaterThan(2 * seeds);
  });

  it('finds exactly the successors of which the interpreter says that they satisfy the action', () => {
    let successors = 0;
    for (let seed = 1; seed <= seeds / 2; seed++) {
      const random = new Random(seed);
      const text = new Expressions(random).action(4);
      const spec = specOf(`${header}\nNext == ${text}`);
      const generate = spec.compiler.generator(termOf(spec, 'Next'), false, 'Next');
      const action = parsed(text);
      for (const state of [random.pick(states), random.pick(states)]) {
        const expected = unlessUndefined(() => states.filter((next) => interpret(action, state, next, states)));
        if (expected === undefined) continue;
        const found = new Set<string>();
        const collect = (next: readonly Value[]): boolean => found.add(next.join()).size === 0;
        const where = `seed ${seed}, ${JSON.stringify(state)}: ${text}`;
        expect(() => generate([state.x, state.y], collect), where).not.toThrow();
        expect([...found].sort(), where).toEqual(expected.map(({ x, y }) => `${x},${y}`));
        successors += found.size;
      }
    }
    expect(successors).toBeGreaterThan(seeds / 2);
  });
});
