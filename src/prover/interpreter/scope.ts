/** The variables of the code that is being interpreted. Those of the module are constants. */
import type { AnyNode, Pattern } from 'acorn';
import { webCrypto } from './built-ins.js';
import { liftConstant } from './lift.js';
import * as P from './paths.js';
import { isEnclosingName, type Source } from './sources.js';
import * as V from './values.js';

export interface Cell extends P.Holder {
  readonly isConstant: boolean;
  isReady: boolean;
  value: V.Held;
}

/** The variables that a pattern declares. */
export const namesIn = (pattern: Pattern | null): readonly string[] => {
  switch (pattern?.type) {
    case 'Identifier':
      return [pattern.name];
    case 'ArrayPattern':
      return pattern.elements.flatMap(namesIn);
    case 'ObjectPattern':
      return pattern.properties.flatMap((property) =>
        namesIn(property.type === 'Property' ? property.value : property),
      );
    case 'AssignmentPattern':
      return namesIn(pattern.left);
    case 'RestElement':
      return namesIn(pattern.argument);
    default:
      return [];
  }
};

/** The inspector throws for a variable whose declaration has not been executed. */
const variableOf = (variables: object, name: string): PropertyDescriptor | undefined => {
  try {
    return Object.getOwnPropertyDescriptor(variables, name);
  } catch (error) {
    if (error instanceof ReferenceError) P.refuse(`${name} is used before its declaration`);
    throw error;
  }
};

export class Scope {
  readonly #cells = new Map<string, Cell>();

  constructor(
    readonly source: Source,
    readonly outer?: Scope,
  ) {}

  /** Makes `node` the place of the next refusal or demand. */
  at(node: AnyNode): void {
    P.here.place = { source: this.source, node };
  }

  inner(): Scope {
    return new Scope(this.source, this);
  }

  /** For the next turn of a `for` loop, whose closures must not share its variables. */
  renewed(): Scope {
    const next = new Scope(this.source, this.outer);
    for (const [name, cell] of this.#cells) next.#cells.set(name, { ...cell, isPinned: false });
    return next;
  }

  find(name: string): Cell | undefined {
    return this.#cells.get(name) ?? this.outer?.find(name);
  }

  declare(name: string, isConstant: boolean): void {
    this.#cells.set(name, { born: P.here.clock, isFixed: false, isConstant, isReady: false, value: undefined });
  }

  readonly initialize = (name: string, value: V.Held): void => {
    Object.assign(this.#cells.get(name) as Cell, { value, isReady: true });
  };

  readonly assign = (name: string, value: V.Held): void => {
    const cell = this.find(name) ?? P.refuse(`this changes ${name}, a variable of the module: keep it in the state`);
    if (cell.isConstant || !cell.isReady) P.refuse(`${name} cannot be assigned here`);
    P.write(cell).value = value;
  };

  get(name: string): V.Value {
    const cell = this.find(name);
    if (cell !== undefined) {
      const value = P.read(cell).isReady ? V.force(cell.value) : P.refuse(`${name} is used before its declaration`);
      // An older variable outlives this path, and may have another value on the next.
      if (cell.born >= P.currentRun().start) cell.value = value;
      return value;
    }
    if (isEnclosingName(this.source, name))
      P.refuse(`the name of the enclosing function expression ${name} is not supported: remove that name`);
    const holder = [...this.source.scopes, globalThis].find((variables) => Object.hasOwn(variables, name));
    const field = holder && name !== 'arguments' ? variableOf(holder, name) : undefined;
    if (field !== undefined && 'value' in field) return liftConstant(field.value);
    return field !== undefined && name === 'crypto' ? webCrypto() : P.refuse(`${name} is not supported`);
  }
}
