/** Writes trees in TLA+, with random spellings. */
import type { Choices } from './choices.js';
import { isNumeric, isTemporal, type Scalar, type Tree } from './model.js';
import { type Encoding, encodings, forms, isProvable, plainEncoding, wrappers } from './spellings.js';

const tla = String.raw;

export interface Style {
  /** The probability that a node is not written in its plain form. */
  readonly variety: number;
  readonly isForProver: boolean;
  /** Whether the configuration can replace the module's definitions. */
  readonly mayOverride: boolean;
}

export class Writer {
  /** The lines of the module, and the overrides that they need. */
  readonly definitions: string[] = [];
  readonly overrides: string[] = [];
  readonly #random: Choices;
  readonly #style: Style;
  readonly #encodings: Readonly<Record<Scalar, Encoding>>;
  #names = 0;

  constructor(random: Choices, style: Style) {
    const encoding = (): Encoding => (style.isForProver ? plainEncoding : random.pick(encodings));
    this.#random = random;
    this.#style = style;
    this.#encodings = { x: encoding(), y: encoding(), g: plainEncoding };
  }

  define(head: string, body: string): void {
    this.definitions.push(`${head} == ${body}`);
  }

  /** The value that stands for a number in this variable. */
  encoded(name: Scalar, number: string): string {
    return this.#filled(this.#random.pick(this.#encodings[name].writes), number);
  }

  /** `bound` has the names that are in scope. */
  text(tree: Tree, bound: readonly string[] = []): string {
    const text = this.#unwrapped(tree, bound);
    // TLA+ allows [A]_v only directly after [], and the prover matches temporal formulas by their shape.
    const isFixed = tree.kind === 'angle' || tree.kind === 'square' || (this.#style.isForProver && isTemporal(tree));
    if (isFixed || !this.#random.chance(this.#style.variety)) return text;
    if (this.#random.chance(0.25)) return this.#extracted(tree, text, bound);
    return this.#filled(this.#anyOf(isNumeric(tree) ? wrappers.number : wrappers.formula), text);
  }

  /** Moves the text into a definition, or into the override of a wrong definition. */
  #extracted(tree: Tree, text: string, bound: readonly string[]): string {
    const name = `D${this.#names++}`;
    const head = bound.length === 0 ? name : `${name}(${bound})`;
    if (this.#style.mayOverride && !isTemporal(tree) && this.#random.chance(0.4)) {
      this.define(head, isNumeric(tree) ? '0' : 'FALSE');
      this.define(`New${head}`, text);
      this.overrides.push(`${name} <- New${name}`);
    } else this.define(this.#random.oneOf('', 'LOCAL ') + head, text);
    return head;
  }

  #unwrapped(tree: Tree, bound: readonly string[]): string {
    const write = (part: Tree): string => this.text(part, bound);
    switch (tree.kind) {
      case 'number':
        return `${tree.value}`;
      case 'bound':
        return tree.name;
      case 'variable':
        return this.#filled(this.#encodings[tree.name].read, tree.name);
      case 'entry':
        return `f[${tree.process}]`;
      case 'all':
      case 'some': {
        const quantifier = tree.kind === 'all' ? tla`\A` : tla`\E`;
        const domain = tree.domain === 'numbers' ? '0..2' : 'P';
        return tla`(${quantifier} ${tree.name} \in ${domain} : ${this.text(tree.body, [...bound, tree.name])})`;
      }
      case 'action':
        return tree.process === undefined
          ? this.#filled(tla`\E $ \in P : A${tree.index}($)`)
          : `A${tree.index}(${tree.process})`;
      case 'angle':
        return `<<${write(tree.action)}>>_<<${tree.subscript}>>`;
      case 'square':
        return `[${write(tree.action)}]_<<${tree.subscript}>>`;
      case 'WF':
      case 'SF': {
        const action = this.#style.isForProver ? this.#unwrapped(tree.action, bound) : write(tree.action);
        return this.#form(tree.kind, action, `<<${tree.subscript}>>`);
      }
      case 'assign': {
        const values = tree.choices.map((choice) => this.encoded(tree.name, write(choice)));
        return this.#form(values.length === 1 ? 'assign' : 'choose', tree.name, ...values);
      }
      case 'assignEntry':
        return this.#form('assign', 'f', this.#form('except', tree.process, write(tree.value)));
      case 'keep':
        return this.#form('keep', tree.name);
      case 'apply':
        return this.#form(tree.operator, ...tree.args.map(write));
    }
  }

  #anyOf(templates: readonly string[]): string {
    return this.#random.pick(this.#style.isForProver ? templates.filter(isProvable) : templates);
  }

  #form(name: keyof typeof forms, ...operands: string[]): string {
    return this.#filled(
      this.#random.chance(2 * this.#style.variety) ? this.#anyOf(forms[name]) : forms[name][0],
      ...operands,
    );
  }

  #filled(template: string, ...operands: string[]): string {
    const named = template.replaceAll('$', `z${this.#names++}`);
    return `(${named.replace(/\?(\d)?/g, (_, position = '1') => operands[Number(position) - 1] as string)})`;
  }
}
