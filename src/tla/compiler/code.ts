/**
 * A JavaScript program under construction. No text of a spec ever enters the code: identifiers are numbered, and
 * strings, values and helper functions are passed in as objects.
 */
import { objectWords, reserve } from '../heap.js';
import type { Span } from '../syntax/source.js';

/** Lines of code. A nested block can still be filled after later lines were written. */
export type Block = (string | Block)[];

const textOf = (block: Block): string =>
  block.map((part) => (typeof part === 'string' ? part : textOf(part))).join('\n');

export class Code {
  /** The outermost block. */
  readonly top: Block = [];
  readonly #objects = new Map<unknown, string>();
  readonly #sites: Span[] = [];
  #current: Block = this.top;
  #names = 0;
  #length = 0;
  #site: () => number = () => -1;

  /** Where the last error happened. */
  readonly site = (): Span | undefined => this.#sites[this.#site()];

  /** A new identifier. */
  fresh(prefix: string): string {
    return `${prefix}${this.#names++}`;
  }

  /** The identifier by which the code reaches `object`. */
  use(object: object | string): string {
    const name = this.#objects.get(object) ?? this.fresh('o');
    this.#objects.set(object, name);
    return name;
  }

  line(text: string): void {
    reserve(objectWords);
    this.#length += text.length;
    this.#current.push(text);
  }

  /** Evaluates `expression` here, and returns the identifier of the result. */
  define(expression: string): string {
    const name = this.fresh('v');
    this.line(`const ${name} = ${expression};`);
    return name;
  }

  /** Writes `open`, whatever `fill` writes, and `close`. */
  nest(open: string, fill: () => void, close = '}'): void {
    this.line(open);
    fill();
    this.line(close);
  }

  /** An empty block at the current place. */
  reserve(): Block {
    const block: Block = [];
    this.#current.push(block);
    return block;
  }

  /** Lets `fill` write one contiguous piece into `block`. */
  into(block: Block, fill: () => void): void {
    const outer = this.#current;
    this.#current = [];
    block.push(this.#current);
    try {
      fill();
    } finally {
      this.#current = outer;
    }
  }

  /** `expression`, after noting that an error in it is one of `span`. Errors in built-in modules are the caller's. */
  at(span: Span, expression: string): string {
    return span.source.isBuiltIn ? expression : `(site = ${this.#sites.push(span) - 1}, ${expression})`;
  }

  /** Calls a helper that may throw, and returns the identifier of the result. */
  call(span: Span, helper: object, ...args: readonly string[]): string {
    return this.define(this.at(span, `${this.use(helper)}(${args.join(', ')})`));
  }

  /** Runs the program. It returns the named functions, and a way to ask where the last error happened. */
  link(names: readonly string[]): { readonly functions: readonly unknown[]; readonly site: () => Span | undefined } {
    // The text is copied while it is joined, and V8 compiles it on the same heap.
    reserve(this.#length);
    const objects = [...this.#objects.values()].map((name, i) => `const ${name} = objects[${i}];`);
    const text = textOf([
      "'use strict';",
      'var site = -1;',
      objects,
      this.top,
      `return [() => site, ${names.join(', ')}];`,
    ]);
    const [site, ...functions] = new Function('objects', text)([...this.#objects.keys()]) as [
      () => number,
      ...unknown[],
    ];
    this.#site = site;
    return { functions, site: this.site };
  }
}
