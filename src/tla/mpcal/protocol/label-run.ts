/** One attempt of a label, as the protocol interprets it. */
import type { Span } from '../../syntax/source.js';
import { lineOf, type Run } from '../interpreter/blocks.js';
import type { Place } from '../program/tree.js';
import { inLabel } from '../shared/failure.js';
import type { PlacedProcess, ProcessState, Variables } from '../shared/layout.js';
import { reasonFor } from '../shared/rejection.js';
import type { ResourceKind, Use } from '../shared/resource.js';
import type { Data } from '../values/data.js';
import { same } from '../values/order.js';
import type { Machine } from './state.js';
import type { NodeSuccessor, Transaction } from './transaction.js';
import { failureAhead } from './trial.js';

/** Decides what a label leaves open. */
export interface Decisions {
  /** False while the protocol searches for a way through the label, as it does when it runs without a host. */
  readonly isReplay: boolean;
  choose: Run['choose'];
  /** The host's value from a resource that `isObserved`. `null` blocks, and `undefined` leaves it open. */
  observed(): Data | null | undefined;
  /** Receives the value that was read from such a resource. */
  onObserved(value: Data): void;
}

export class LabelRun implements Run {
  readonly self: Data;
  readonly target = undefined;
  locals: Record<string, Data>;
  variables: Record<string, Data>;
  cell: Data = false;
  span: Span | undefined = undefined;
  readonly transaction: Transaction;
  /** After `run(true)`: why the request that the label has read must be rejected. */
  rejection: string | undefined = undefined;
  #hasReadRequest = false;
  readonly #process: number;
  readonly #start: ProcessState;
  readonly #decisions: Decisions;
  /** The resources that must be told of the commit. */
  #committing: Set<number> | undefined = undefined;

  constructor(transaction: Transaction, process: number, decisions: Decisions) {
    const { machine, before } = transaction;
    this.transaction = transaction;
    this.#process = process;
    this.#decisions = decisions;
    this.#start = before.processes[process] as ProcessState;
    this.self = (machine.layout.processes[process] as PlacedProcess).self;
    this.locals = this.#start.locals;
    this.variables = before.variables;
  }

  /** Whether other processes or nodes can tell that the label has run. */
  get hasEffect(): boolean {
    return (
      this.rejection !== undefined ||
      this.transaction.hasEffect ||
      !same(this.variables, this.transaction.before.variables)
    );
  }

  /**
   * `undefined` if the label blocks. Throws if it fails an assertion or has an expression without a value. With
   * `mayReject`, a request that leads to such an expression blocks it instead, and sets `rejection`.
   */
  run(mayReject = false): NodeSuccessor | undefined {
    const { transaction } = this;
    const { machine, before } = transaction;
    try {
      const pc = machine.labels[this.#process]?.get(this.#start.pc)?.run(this);
      if (typeof pc !== 'string') return undefined;
      if (mayReject && this.#hasReadRequest) {
        const labels = machine.labels[this.#process] as Machine['labels'][number];
        this.rejection = failureAhead(labels, this.self, this.#start.pc, {
          pc,
          locals: this.locals,
          variables: this.variables,
        });
        if (this.rejection !== undefined) return undefined;
      }
      if (this.#committing !== undefined)
        for (const index of this.#committing)
          transaction.keep(transaction.enter(index).commit?.(transaction.state, transaction));
      if (machine.followers[this.#process]?.length) this.#notifyFollowers(pc);
      return transaction.finish(before.processes.with(this.#process, { pc, locals: this.locals }), this.variables);
    } catch (error) {
      if (mayReject && this.#hasReadRequest) this.rejection = reasonFor(error, this.#start.pc);
      if (this.rejection !== undefined) return undefined;
      const { instance } = machine.layout.processes[this.#process] as PlacedProcess;
      throw inLabel(error, instance, this.self, this.#start.pc, this.span && lineOf(this.span));
    }
  }

  choose(count: number, kind: 'either' | 'with'): number | undefined {
    return this.#decisions.choose(count, kind);
  }

  store({ kind, name }: Place, value: Data): void {
    const own = (current: Variables, original: Variables): Record<string, Data> =>
      current === original ? { ...current } : current;
    if (kind === 'local') {
      this.locals = own(this.locals, this.#start.locals);
      this.locals[name] = value;
    } else {
      this.variables = own(this.variables, this.transaction.before.variables);
      this.variables[name] = value;
    }
  }

  read(use: Use, path: readonly Data[]): Data | undefined {
    const { transaction } = this;
    const [model, kind] = this.#enter(use);
    const observed = kind.isObserved ? this.#decisions.observed() : undefined;
    if (observed === null) return undefined;
    const access = { use, self: this.self, path };
    const result = model.read(transaction.state, access, transaction, observed);
    if (result === undefined || (observed !== undefined && !same(observed, result.value))) return undefined;
    transaction.keep(result.state);
    if (model.reject !== undefined) this.#hasReadRequest = true;
    if (kind.isObserved) this.#decisions.onObserved(result.value);
    if (kind.runsMacros) return result.value;
    if (observed !== undefined) return transaction.cells.tryRead(access, observed) ? observed : undefined;
    transaction.cells.read(access, result.value);
    return result.value;
  }

  write(use: Use, path: readonly Data[], value: Data): boolean {
    const { transaction } = this;
    const [model, kind] = this.#enter(use);
    const access = { use, self: this.self, path };
    if (kind.needsHost && !this.#decisions.isReplay) return false;
    if (!transaction.keep(model.write(transaction.state, access, value, transaction))) return false;
    if (!kind.runsMacros) transaction.cells.write(access, value);
    return true;
  }

  #notifyFollowers(pc: string): void {
    const { transaction } = this;
    if (pc === this.#start.pc && same(this.locals, this.#start.locals)) return;
    for (const index of transaction.machine.followers[this.#process] ?? [])
      transaction.keep(transaction.enter(index).moved?.(transaction.state, this.self, transaction));
  }

  #enter(use: Use): readonly [ReturnType<Transaction['enter']>, ResourceKind] {
    const { resourceOf, layout } = this.transaction.machine;
    const index = resourceOf[use.id] as number;
    const model = this.transaction.enter(index);
    if (model.commit !== undefined) this.#committing = (this.#committing ?? new Set<number>()).add(index);
    return [model, layout.resources[index]?.kind as ResourceKind];
  }
}
