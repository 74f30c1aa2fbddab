/** The judge's copy of the variables behind resources, during one action. */
import { lineOf } from '../interpreter/blocks.js';
import type { MacroRunner } from '../interpreter/macros.js';
import { LocatedError } from '../shared/failure.js';
import type { Variables } from '../shared/layout.js';
import type { Access, Cells } from '../shared/resource.js';
import { brief } from '../values/contents.js';
import { type Data, DataError } from '../values/data.js';
import { apply, putAt } from '../values/functions.js';
import type { Machine } from './state.js';

const pathOf = ({ use, self, path }: Access): readonly Data[] => (use.isPerProcess ? [self, ...path] : path);

export class GhostCells implements Cells {
  /** Replaced, and never modified. */
  all: Variables;
  readonly #macros: Machine['macros'];

  constructor(macros: Machine['macros'], all: Variables) {
    this.#macros = macros;
    this.all = all;
  }

  get(access: Access): Data {
    let cell = this.all[access.use.variable] as Data;
    for (const index of pathOf(access)) cell = apply(cell, index);
    return cell;
  }

  set(access: Access, value: Data): void {
    const { variable } = access.use;
    const whole = putAt(this.all[variable] as Data, pathOf(access), value);
    if (whole === this.all[variable]) return;
    const all = { ...this.all };
    all[variable] = whole;
    this.all = all;
  }

  tryRead(access: Access, value: Data): boolean {
    try {
      return this.#kept(access, this.#macroOf(access).read(access.self, this.get(access), value));
    } catch (error) {
      if (error instanceof DataError) return false;
      throw error;
    }
  }

  read(access: Access, value: Data): void {
    if (!this.#kept(access, this.#macroOf(access).read(access.self, this.get(access), value)))
      this.#refuse(access, `cannot yield ${brief(value)}`);
  }

  tryWrite(access: Access, value: Data): boolean {
    return this.#kept(access, this.#macroOf(access).write(access.self, this.get(access), value));
  }

  write(access: Access, value: Data): void {
    if (!this.tryWrite(access, value)) this.#refuse(access, `does not accept ${brief(value)}`);
  }

  #macroOf({ use }: Access): MacroRunner {
    return this.#macros[use.id] as MacroRunner;
  }

  #kept(access: Access, cell: Data | undefined): boolean {
    if (cell !== undefined) this.set(access, cell);
    return cell !== undefined;
  }

  #refuse(access: Access, what: string): never {
    const { use } = access;
    const { mapping } = use;
    const subject =
      mapping === undefined ? `the unmapped parameter ${use.parameter}` : `the mapping macro ${mapping.name.text}`;
    throw new LocatedError(
      `${lineOf(mapping?.name.span ?? use.span)}: the resource "${use.resource}" behind ${use.parameter} does not behave like ${subject}, which ${what} when its variable is ${brief(this.get(access))}; choose another resource or change the macro`,
    );
  }
}
