/**
 * Tracks the variables that a module's `Crash` action keeps. A real crash erases their unsynced changes, so no packet
 * that depends on such a change may leave. This file is trusted.
 */
import { Table } from './table.js';

/** What a module's `Crash` action assumes to be on disk. */
export interface CrashModel {
  readonly variables: readonly string[];
  /** By channel, the kept variables that its sending actions read or write. */
  readonly byChannel: Readonly<Record<string, readonly string[]>>;
  /** By channel, the variables for which the link's `waitsForDisk` has a finer rule, or for which none is needed. */
  readonly exempt?: Readonly<Record<string, readonly string[]>>;
  /** The channels for which the link checks what follows from a node's unsynced packet to itself. */
  readonly exemptOwn?: readonly string[];
}

/** As in `Linked`. */
interface Steps {
  readonly step: number;
  readonly durableStep: number;
}

interface Tracked {
  readonly name: string;
  value: unknown;
  /** A table changes in place. */
  edits: number;
  changedStep: number;
}

const editsOf = (value: unknown): number => (value instanceof Table ? value.edits : 0);

/** It concerns one process. As for every adoption, the values at its start count as on disk. */
export class KeptVariables {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #steps: Steps;
  readonly #all: readonly Tracked[];
  readonly #byChannel = new Map<string, readonly Tracked[]>();
  readonly #exemptOwn: readonly string[];
  /** The latest change on which a packet depends that this node has received from itself. */
  #own = { name: '', changedStep: 0 };

  constructor(model: CrashModel, values: Readonly<Record<string, unknown>>, steps: Steps) {
    this.#values = values;
    this.#steps = steps;
    this.#exemptOwn = model.exemptOwn ?? [];
    this.#all = model.variables.map((name) => ({
      name,
      value: values[name],
      edits: editsOf(values[name]),
      changedStep: 0,
    }));
    for (const [channel, names] of Object.entries(model.byChannel)) {
      const needed = names.filter((name) => model.exempt?.[channel]?.includes(name) !== true);
      this.#byChannel.set(
        channel,
        this.#all.filter(({ name }) => needed.includes(name)),
      );
    }
  }

  /** Attributes the changes so far to the current step. Call it at the end of each. */
  follow(): void {
    for (const tracked of this.#all) this.#update(tracked);
  }

  /**
   * The node has received its own element of `channel`. That packet did not wait for the disk, so later ones must. A
   * leader that counted its own unsynced promise could otherwise propose, lose power, and vote in an older ballot.
   */
  hearsOwn(channel: string): void {
    if (this.#exemptOwn.includes(channel)) return;
    for (const tracked of this.#byChannel.get(channel) ?? []) {
      this.#update(tracked);
      if (tracked.changedStep > this.#own.changedStep)
        this.#own = { name: tracked.name, changedStep: tracked.changedStep };
    }
  }

  /** A variable whose unsynced change an element depends on that is added to `channel` now. */
  unsyncedIn(channel: string): string | undefined {
    const { durableStep } = this.#steps;
    for (const tracked of this.#byChannel.get(channel) ?? []) {
      this.#update(tracked);
      if (tracked.changedStep > durableStep) return tracked.name;
    }
    return this.#own.changedStep > durableStep ? this.#own.name : undefined;
  }

  #update(tracked: Tracked): void {
    const value = this.#values[tracked.name];
    const edits = editsOf(value);
    if (value === tracked.value && edits === tracked.edits) return;
    tracked.value = value;
    tracked.edits = edits;
    tracked.changedStep = this.#steps.step;
  }
}
