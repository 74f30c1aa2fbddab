/**
 * The weaker model of a mailbox. A send only puts the message on the link from its process to the cell. The network
 * delivers it in a later step, by running the spec's write macro. The mailbox therefore keeps its shape, and the spec's
 * properties keep their meaning.
 */
import type { Span } from '../../syntax/source.js';
import type { Expression, Name } from '../../syntax/tree.js';
import { usesIn } from '../syntax/rewrite.js';
import { Nodes } from '../translation/nodes.js';
import type { Binding, EnvironmentAction, Instruction, Mapping, Scope, Variable } from './program.js';

export type Delivery = 'fifo' | 'unordered' | 'lossy';

const mailbox = '#mailbox';

export class Links {
  /** A function from each busy link, `<<sender, index, ...>>`, to the sequence of its messages. */
  readonly variable: Variable;
  readonly #target: Binding;
  readonly #indexCount: number;
  readonly #nodes: Nodes;
  readonly #span: Span;

  constructor(name: Name, target: Binding & { readonly mapping: Mapping }, globals: Scope) {
    this.#target = target;
    this.#indexCount = target.mapping.indexCount;
    this.#span = target.mapping.name.span;
    this.#nodes = new Nodes(this.#span);
    const initial = { isChoice: false, value: this.#nodes.list('tuple', []) };
    this.variable = { name, initial, scope: globals, isPerProcess: false };
  }

  /** The instructions for `Binding.send`. A sender waits while its link holds `inFlightMax` messages. */
  send(inFlightMax: number): Instruction[] {
    const nodes = this.#nodes;
    const isBusy = nodes.apply('\\in', this.#link, nodes.apply('DOMAIN', this.#links));
    const queue = nodes.apply('#queue');
    const current = this.#if(isBusy, nodes.index(this.#links, [this.#link]), nodes.list('tuple', []));
    const hasRoom = nodes.apply('Naturals!<', this.#lengthOf(queue), this.#number(inFlightMax));
    return this.#with('#queue', false, current, [
      { kind: 'await', value: hasRoom, span: this.#span },
      this.#store(
        this.variable.name.text,
        [],
        this.#linksWith(nodes.apply('Sequences!Append', queue, nodes.apply('$value'))),
      ),
    ]);
  }

  /** The steps of the network. Only delivery is fair, so a lossy link may lose any number of messages, but not all. */
  actions(delivery: Delivery, globals: Scope, claim: (name: Name) => Name): EnvironmentAction[] {
    const nodes = this.#nodes;
    const indices = Array.from({ length: this.#indexCount }, (_, i) => nodes.index(this.#link, [this.#number(i + 2)]));
    const deliver = this.#with('self', false, nodes.index(this.#link, [this.#number(1)]), [
      this.#store(mailbox, indices, nodes.apply('#message')),
    ]);
    const action = (verb: string, isFair: boolean, then: readonly Instruction[]): EnvironmentAction => ({
      name: claim(nodes.name(`${verb}_${this.#target.variable.name.text}`)),
      isFair,
      groups: this.#groups(globals),
      scope: new Map([...globals, [mailbox, this.#target]]),
      instructions: this.#take(delivery === 'fifo', then),
    });
    return [action('deliver', true, deliver), ...(delivery === 'lossy' ? [action('lose', false, [])] : [])];
  }

  get #links(): Expression {
    return this.#nodes.apply(this.variable.name.text);
  }

  get #link(): Expression {
    return this.#nodes.apply('$link');
  }

  /** The prefixes of links that are fair on their own: sender and first index, if the indices are known in advance. */
  #groups(globals: Scope): Expression {
    const nodes = this.#nodes;
    const { initial } = this.#target.variable;
    const processes = nodes.apply('ProcSet');
    const isConstant = initial?.isChoice === false && !usesIn(initial.value).some(({ name }) => globals.has(name));
    if (this.#indexCount > 0 && isConstant) return nodes.apply('\\X', processes, nodes.apply('DOMAIN', initial.value));
    return nodes.binder('map', '#sender', processes, nodes.list('tuple', [nodes.apply('#sender')]));
  }

  /** Removes a message from a link of the group, and binds it to `#message`. */
  #take(isOrdered: boolean, then: readonly Instruction[]): Instruction[] {
    const nodes = this.#nodes;
    const [group, queue, at] = [nodes.apply('$group'), nodes.apply('#queue'), nodes.apply('#at')];
    const one = this.#number(1);
    const part = (sequence: Expression, from: Expression, to: Expression): Expression =>
      nodes.apply('Sequences!SubSeq', sequence, from, to);
    const busy = nodes.apply('DOMAIN', this.#links);
    const other = nodes.apply('#other');
    const inGroup = nodes.binder(
      'filter',
      '#other',
      busy,
      nodes.apply('=', part(other, one, this.#lengthOf(group)), group),
    );
    const rest = nodes.apply(
      'Sequences!\\o',
      part(queue, one, nodes.apply('Naturals!-', at, one)),
      part(queue, nodes.apply('Naturals!+', at, one), this.#lengthOf(queue)),
    );
    const others = nodes.apply('\\', busy, nodes.list('set', [this.#link]));
    const withoutLink = nodes.binder('function', '#other', others, nodes.index(this.#links, [other]));
    const after = this.#if(nodes.apply('=', this.#lengthOf(queue), one), withoutLink, this.#linksWith(rest));
    return [
      ...this.#with('$link', true, inGroup, []),
      ...this.#with('#queue', false, nodes.index(this.#links, [this.#link]), []),
      ...this.#with('#at', !isOrdered, isOrdered ? one : nodes.apply('DOMAIN', queue), []),
      ...this.#with('#message', false, nodes.index(queue, [at]), [this.#store(this.variable.name.text, [], after)]),
      ...then,
    ];
  }

  #linksWith(queue: Expression): Expression {
    return this.#nodes.apply('TLC!@@', this.#nodes.apply('TLC!:>', this.#link, queue), this.#links);
  }

  #lengthOf(sequence: Expression): Expression {
    return this.#nodes.apply('Sequences!Len', sequence);
  }

  #number(value: number): Expression {
    return { kind: 'number', value, span: this.#span };
  }

  #if(condition: Expression, yes: Expression, no: Expression): Expression {
    return { kind: 'if', condition, yes, no, span: this.#span };
  }

  /** In the translation, the name stays bound for the rest of the step. */
  #with(name: string, isChoice: boolean, value: Expression, body: readonly Instruction[]): Instruction[] {
    return [{ kind: 'with', name, isChoice, value, body, span: this.#span }];
  }

  #store(name: string, path: readonly Expression[], value: Expression): Instruction {
    return { kind: 'assign', stores: [{ name, path, value, span: this.#span }], span: this.#span };
  }
}
