/** A process on a node: it attempts its next label, and aborts and retries until one way through it succeeds. */
import type { ActionRecord } from '../../../host/action-record.js';
import { Choices } from '../shared/choices.js';
import { failAssertion, inLabel } from '../shared/failure.js';
import { actionOf, type NodeLayout, type PlacedProcess, type ProcessState, type Variables } from '../shared/layout.js';
import { reasonFor, rejectionMark } from '../shared/rejection.js';
import type { HostResource, Use } from '../shared/resource.js';
import { elementsOf } from '../values/contents.js';
import { type Data, DataError } from '../values/data.js';
import { same } from '../values/order.js';
import { textOf } from '../values/text.js';
import type { Attempt, CompiledLabel, CompiledLabels } from './compiled.js';
import type { NodeResources } from './resources.js';
import { tryLabels } from './trial.js';

interface Parameter {
  readonly use: Use;
  readonly resource: HostResource<unknown>;
  readonly isObserved: boolean;
}

/** A label that has run. */
export interface Completed {
  readonly record: ActionRecord;
  readonly state: ProcessState;
  /** The node's variables afterwards. */
  readonly variables: Variables;
  /** Whether other processes or nodes can tell that the label has run. */
  readonly hasEffect: boolean;
}

export class HostProcess implements Attempt<Record<string, Data>, Record<string, Data>> {
  state: ProcessState;
  /** The node's count of effects when this process last blocked. */
  blockedAt = -1;
  /** After `next` has blocked: whether an attempt led back to a visited state. */
  hasLooped = false;
  readonly self: Data;
  locals: Record<string, Data> = {};
  variables: Record<string, Data> = {};
  readonly #index: number;
  readonly #instance: string;
  readonly #rotatesEither: boolean;
  readonly #labels: ReadonlyMap<string, { readonly run: CompiledLabel; readonly action: string }>;
  readonly #parameters = new Map<string, Parameter>();
  readonly #resources: NodeResources;
  /** The resources that are told when the process moves. */
  readonly #followers = new Set<HostResource<unknown>>();
  readonly #used: HostResource<unknown>[] = [];
  #choices: Choices | undefined = undefined;
  #witness: (number | string)[] = [];
  #start = 0;
  /** The resource from which the current attempt has read a request. */
  #input: HostResource<unknown> | undefined = undefined;

  constructor(layout: NodeLayout, index: number, labels: CompiledLabels, resources: NodeResources) {
    const { instance, self, initial } = layout.processes[index] as PlacedProcess;
    this.state = initial;
    this.self = self;
    this.#index = index;
    this.#instance = instance;
    this.#rotatesEither = layout.rotatesEither;
    this.#resources = resources;
    this.#labels = new Map(
      Object.entries(labels[instance] ?? {}).map(([location, run]) => [
        location,
        { run, action: actionOf(instance, location) },
      ]),
    );
    for (const [i, { uses, kind }] of layout.resources.entries())
      for (const use of uses.filter((one) => one.instance === instance)) {
        const resource = resources.all[i] as HostResource<unknown>;
        this.#parameters.set(use.parameter, { use, resource, isObserved: kind.isObserved === true });
        if (resource.moved !== undefined) this.#followers.add(resource);
      }
  }

  /**
   * Runs the next label; `undefined` if it blocks. `start` varies the choices. A way through the label that has no
   * effect and leads to one of the `visited` states counts as blocked.
   */
  next(variables: Variables, start: number, visited: readonly ProcessState[]): Completed | undefined {
    const label = this.#labels.get(this.state.pc);
    this.hasLooped = false;
    if (label === undefined) return undefined;
    this.#start = start;
    this.#choices = undefined;
    do {
      const state = this.#attempt(label.run, variables);
      if (state === undefined) continue;
      if (typeof state === 'string') return this.#reject(label.action, state, variables);
      const hasChanged = !same(this.variables, variables);
      const hasEffect = this.#commit(state) || hasChanged;
      const isLoop = !hasEffect && visited.some(({ pc, locals }) => pc === state.pc && same(locals, state.locals));
      const record = { action: label.action, witness: this.#witness };
      if (!isLoop) return { record, state, variables: hasChanged ? this.variables : variables, hasEffect };
      this.hasLooped = true;
    } while (this.#hasOtherChoices());
    return undefined;
  }

  read(parameter: string, path: readonly Data[]): Data | undefined {
    const { use, resource, isObserved } = this.#enter(parameter);
    const value = resource.read({ use, self: this.self, path });
    if (value !== undefined && resource.reject !== undefined) this.#input = resource;
    if (isObserved && value !== undefined) this.#witness.push(textOf(value));
    return value;
  }

  write(parameter: string, path: readonly Data[], value: Data): boolean {
    const { use, resource } = this.#enter(parameter);
    return resource.write({ use, self: this.self, path }, value);
  }

  either(count: number): number {
    return this.#choose(count, this.#rotatesEither ? this.#start : 0);
  }

  pick(set: Data): Data | undefined {
    const elements = elementsOf(set);
    return elements.length === 0 ? undefined : elements[this.#choose(elements.length, this.#start)];
  }

  fail(assertion: string, place: string): never {
    return failAssertion(assertion, place);
  }

  #reject(action: string, reason: string, variables: Variables): Completed {
    this.#input?.reject?.(reason);
    const witness = this.#witness.toSpliced(1, 0, rejectionMark, reason);
    return { record: { action, witness }, state: this.state, variables, hasEffect: true };
  }

  readonly #laterLabel = (pc: string): CompiledLabel | undefined =>
    pc === this.state.pc ? undefined : this.#labels.get(pc)?.run;

  /** The next state. Otherwise the attempt is undone, and the result is the reason to reject its request, if any. */
  #attempt(run: CompiledLabel, variables: Variables): ProcessState | string | undefined {
    let reason: string | undefined;
    this.#input = undefined;
    this.locals = { ...this.state.locals };
    this.variables = { ...variables };
    this.#witness = [this.#index];
    try {
      const pc = run(this as unknown as Attempt<never, never>);
      if (pc !== undefined && this.#input !== undefined) reason = tryLabels(this.#laterLabel, pc, this);
      if (pc !== undefined && reason === undefined) return { pc, locals: this.locals };
    } catch (error) {
      if (this.#input !== undefined) reason = reasonFor(error, this.state.pc);
      if (reason === undefined) throw inLabel(error, this.#instance, this.self, this.state.pc);
    }
    while (this.#used.length > 0) this.#used.pop()?.abort();
    this.#resources.sends.length = 0;
    return reason;
  }

  /** Returns whether a resource has changed or sent something. */
  #commit({ pc, locals }: ProcessState): boolean {
    let hasChanged = false;
    for (const resource of this.#used) if (resource.commit()) hasChanged = true;
    this.#used.length = 0;
    if (this.#followers.size > 0 && (pc !== this.state.pc || !same(locals, this.state.locals)))
      for (const resource of this.#followers) if (resource.moved?.(this.self)) hasChanged = true;
    return hasChanged || this.#resources.sends.length > 0;
  }

  #hasOtherChoices(): boolean {
    return this.#choices?.advance() ?? false;
  }

  #choose(count: number, start: number): number {
    this.#choices ??= new Choices();
    const choice = this.#choices.choose(count, start);
    this.#witness.push(choice);
    return choice;
  }

  #enter(name: string): Parameter {
    const parameter = this.#parameters.get(name);
    if (parameter === undefined)
      throw new DataError(
        `the compiled code expects a resource behind ${name}; run ironkeel compile with this configuration`,
      );
    if (!this.#used.includes(parameter.resource)) this.#used.push(parameter.resource);
    return parameter;
  }
}
