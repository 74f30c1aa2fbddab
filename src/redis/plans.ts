/** A plan translates one Redis command into store commands, and their outcomes into its reply. */
import type { Budget } from '../key-value/budget.js';
import type { Command, CommandError, Expected, Outcome } from '../key-value/commands.js';
import type { Args } from './arguments.js';
import { bulk, errorReply, integer, nil, type Reply } from './resp-reply.js';

/** A plan whose store commands follow from the arguments alone. */
export interface Plan {
  readonly commands: readonly Command[];
  /** Builds the reply from one outcome per command. */
  readonly reply: (outcomes: readonly Outcome[]) => Reply;
  /** The commands are independent, so `--resp-split` executes them one by one if no owner can take them all. */
  readonly loose?: boolean;
  /** Unless the keys have these values, nothing is executed and the reply is `otherwise`. */
  readonly expected?: readonly Expected[];
  readonly otherwise?: Reply;
}

/** The contents of a key. `value` is null if it is absent, and `ttlMs` is null if it does not expire. */
export interface KeyState {
  readonly value: Uint8Array | null;
  readonly ttlMs: number | null;
}

/** A plan that depends on what keys contain. The gateway reads them, and commits only if they are still unchanged. */
export interface DependentPlan {
  readonly reads: readonly Uint8Array[];
  /** `decide` ignores TTLs. Comparing values is then enough, which is cheaper than asking for versions. */
  readonly valuesOnly?: boolean;
  /** The commands that `decide` may return, if the arguments determine them. Their sizes are then checked early. */
  readonly mayExecute?: readonly Command[];
  /**
   * Gets the state of each key in `reads`, and charges any long computation. It runs again after a conflict, so it must
   * have no other side effects.
   */
  readonly decide: (states: readonly KeyState[], budget: Budget) => Plan | Reply;
  /** A single store command with the same effect unless it fails, for a key that changes too often for `decide`. */
  readonly fallback?: { readonly command: Command; readonly reply: (outcome: Outcome) => Reply } | undefined;
}

/** A plan, or the reply itself if the arguments are invalid. */
export type Planned = Plan | DependentPlan | Reply;

/** Plans a command whose number of arguments has been checked. */
export type Planner = (args: Args) => Planned;

/** The keys and values of a plan that can be checked against the store's limits before it runs. */
export const operandsOf = (planned: Planned, keys: Args): readonly (Command | Expected)[] => {
  if ('commands' in planned) return planned.commands;
  return ('reads' in planned && planned.mayExecute) || keys.map((key) => ({ key, value: null }));
};

/** The reply to each error that a store command can have. */
export const commandErrors: Readonly<Record<CommandError, Reply>> = {
  NOT_AN_INTEGER: errorReply('ERR value is not an integer or out of range'),
  OUT_OF_RANGE: errorReply('ERR increment or decrement would overflow'),
  VALUE_TOO_LARGE: errorReply('ERR VALUE_TOO_LARGE: string exceeds maximum allowed size'),
  NOT_A_NUMBER: errorReply('ERR value is not a valid float'),
  KEYS_APART: errorReply('ERR KEYS_APART: the keys belong to different hosts; nothing was executed'),
};

/** The usual reply to an outcome: a value, an integer or an error. */
export const plainReply = (outcome: Outcome | undefined): Reply => {
  switch (outcome?.tag) {
    case 'value':
      return bulk(outcome.value);
    case 'done':
      return integer(outcome.done ? 1 : 0);
    case 'number':
      return integer(outcome.number);
    case 'length':
      return integer(outcome.length ?? 0);
    case 'sum':
      return integer(outcome.sum);
    case 'failed':
      return commandErrors[outcome.error];
    default:
      return nil;
  }
};

const replyToFirst: Plan['reply'] = (outcomes) => plainReply(outcomes[0]);

/** A plan that replies with the outcome of its first command. */
export const asking = (...commands: readonly Command[]): Plan => ({ commands, reply: replyToFirst });

/** A plan of one command with a reply of its own. A failure still gets its usual error. */
export const answering = (command: Command, reply: (outcome: Outcome) => Reply): Plan => ({
  commands: [command],
  reply: ([outcome]) => (outcome === undefined || outcome.tag === 'failed' ? plainReply(outcome) : reply(outcome)),
});

/** A plan that leaves the store alone. */
export const replying = (reply: Reply): Plan => ({ commands: [], reply: () => reply });

/** Whether the outcome of a `length` command found its key. */
export const isPresent = (outcome: Outcome | undefined): boolean =>
  outcome?.tag === 'length' && outcome.length !== null;
