/**
 * The models hold keys, and values such as keywords and vectors, as text. The number 1 and the string "1" must not
 * become one key, nor the keyword :a and the string ":a" one value: a read of the wrong one would pass.
 */
import { excerpt, TextError } from '../../platform/text/text-error.js';
import { type Edn, ednText, plainOf } from './edn.js';
import type { Value } from './value.js';

/** The texts of the keys and values in one history. */
export class Spellings {
  /** The name of each key, by its EDN text. */
  readonly #keyNames = new Map<string, string>();
  readonly #usedNames = new Set<string>();
  /** For each value that is held as text, whether it is a string. */
  readonly #isString = new Map<string, boolean>();

  /** A name that no other key has. */
  key(form: Edn): string {
    const text = ednText(form);
    let name = this.#keyNames.get(text);
    if (name !== undefined) return name;
    name = String(plainOf(form));
    while (this.#usedNames.has(name)) name += ` (${form.tag})`;
    this.#keyNames.set(text, name);
    this.#usedNames.add(name);
    return name;
  }

  /** The form as a value of the models. Throws a `TextError` if a different value has the same text. */
  value(form: Edn): Value {
    return this.checked(plainOf(form), form.tag === 'string', form.line);
  }

  /** The same for a value that is already plain, and was written as a string if `isString`. */
  checked(value: Value, isString: boolean, line: number): Value {
    if (typeof value !== 'string') return value;
    if (this.#isString.get(value) === !isString)
      throw new TextError(
        line,
        `found ${excerpt(value)} both as a string and as another kind of value, which the models cannot tell apart; change one of the two`,
      );
    this.#isString.set(value, isString);
    return value;
  }
}
