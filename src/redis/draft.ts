/** Runs plans on a local copy of some keys, to find out what a transaction or a script would reply and write. */

import { appliedWithin, type Held, readBeside } from '../key-value/applied.js';
import { Budget, overBudget } from '../key-value/budget.js';
import { type Command, type Expected, isRead, type Outcome, textOfKey } from '../key-value/commands.js';
import { equalBytes } from '../spec/bytes.js';
import { asOutcomeOf, narrowed } from './partial-reads.js';
import { type DependentPlan, type KeyState, type Plan, type Planned, replying } from './plans.js';
import { nil, type Reply } from './resp-reply.js';

const hasValue = ({ value }: KeyState, expected: Expected): boolean =>
  value === null || expected.value === null ? value === expected.value : equalBytes(value, expected.value);

const keeps = (decided: Plan | Reply, value: Uint8Array | null | undefined): boolean =>
  'tag' in decided
    ? decided.tag === 'bulk' && decided.value === value
    : decided.commands.some((command) => 'value' in command && command.value === value);

/** The keys whose contents decide which store commands a plan executes. */
export const dependenciesOf = (planned: Planned): readonly Uint8Array[] => {
  if ('tag' in planned) return [];
  return 'reads' in planned ? planned.reads : (planned.expected?.map(({ key }) => key) ?? []);
};

/** Time stands still in a draft, as it does during a Redis transaction. */
export class Draft {
  readonly #held = new Map<string, Held>();
  readonly #valueBytesMax: number;
  /** Pays for the writes. Once it is exceeded, the draft is wrong, and the caller must drop it. */
  readonly budget: Budget;
  /** The commands of `run` that changed a key, in order. */
  readonly writes: Command[] = [];

  constructor(
    observed: readonly (KeyState & { readonly key: Uint8Array })[],
    valueBytesMax: number,
    budget = new Budget(),
  ) {
    this.budget = budget;
    for (const { key, value, ttlMs } of observed)
      this.#held.set(textOfKey(key), { value: value ?? undefined, endsAtMs: ttlMs ?? Infinity });
    this.#valueBytesMax = valueBytesMax;
  }

  /** Executes a plan and returns its reply. Throws if it uses a key that was not observed. */
  run(planned: Planned): Reply {
    const { commands, reply } = this.#resolve(planned);
    return reply(commands.map((command) => this.#execute(command)));
  }

  /**
   * Turns a plan into an unconditional one for the store to execute, and follows its effect on the observed keys.
   * Throws unless the plan's dependencies were observed.
   */
  resolve(planned: Planned): Plan {
    const plan = this.#resolve(planned);
    for (const command of plan.commands)
      if (!isRead(command) && this.#held.has(textOfKey(command.key))) this.#apply(command);
    return plan;
  }

  #resolve(planned: Planned): Plan {
    if ('tag' in planned) return replying(planned);
    if ('reads' in planned) return this.#resolve(this.#decide(planned));
    const { commands, reply, expected = [], otherwise = nil } = planned;
    return expected.every((one) => hasValue(this.stateOf(one.key), one)) ? { commands, reply } : replying(otherwise);
  }

  #decide({ reads, decide }: DependentPlan): Plan | Reply {
    const states = reads.map((key) => this.stateOf(key));
    const decided = decide(states, this.budget);
    // A plan may store a value that it has read under another key, and a reply may return it.
    for (const [i, key] of reads.entries()) if (keeps(decided, states[i]?.value)) this.budget.share(textOfKey(key));
    return decided;
  }

  #heldAt(key: Uint8Array): Held {
    const held = this.#held.get(textOfKey(key));
    if (held === undefined) throw new Error(`the key ${JSON.stringify(textOfKey(key))} was not observed`);
    return held;
  }

  /** A key's current value and TTL. Throws if it was not observed. */
  stateOf(key: Uint8Array): KeyState {
    const { value, endsAtMs } = this.#heldAt(key);
    return { value: value ?? null, ttlMs: endsAtMs === Infinity ? null : endsAtMs };
  }

  #apply(command: Command): Outcome {
    const key = textOfKey(command.key);
    const held = this.#heldAt(command.key);
    const bounds = { timeMs: 0, valueBytesMax: this.#valueBytesMax };
    // The limit on replies covers the reads.
    if (isRead(command))
      return asOutcomeOf(command, readBeside(this.budget, key, held, narrowed(command), bounds).outcome);
    const result = appliedWithin(this.budget, key, held, command, bounds);
    if (result === undefined) return overBudget;
    this.#held.set(key, result);
    return result.outcome;
  }

  #execute(command: Command): Outcome {
    const outcome = this.#apply(command);
    if (isRead(command) || outcome.tag === 'failed' || (outcome.tag === 'done' && !outcome.done)) return outcome;
    // The store executes the write a moment later, when comparing TTLs again could give another result than the reply.
    this.writes.push(command.tag === 'expire' ? { ...command, when: 'always' } : command);
    return outcome;
  }
}
