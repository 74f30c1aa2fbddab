/** One node's result for an entry, and what replaces it if the other's differs (README.md, "Confirmed results"). */
import type { LimitedMachine } from '../state-machine/limits.js';
import { type Copy, copyAfter } from './copy.js';
import type { Entry } from './messages.js';

export interface Computed<A> {
  readonly copy: Copy<A>;
  readonly reply: Uint8Array | undefined;
  /** Covers the reply and the change of state. */
  readonly digest: () => number;
}

/** The primary needs a result each time that it sends an entry, and again when it commits the entry. */
const known = new WeakMap<Entry, { readonly of: object; readonly before: Copy<unknown>; readonly result: unknown }>();

export const computed = <A>(machine: LimitedMachine<A>, before: Copy<A>, entry: Entry): Computed<A> => {
  const last = known.get(entry);
  if (last?.of === machine && last.before.machine === before.machine && last.before.usage === before.usage)
    return last.result as Computed<A>;
  const [copy, reply] = copyAfter(machine, before, entry);
  const outcome = reply && { before: before.machine, request: entry.body, state: copy.machine, reply };
  let digest: number | undefined;
  const result: Computed<A> = {
    copy,
    reply,
    digest: () => {
      digest ??= outcome && machine.serviceLimits?.digestOf(outcome);
      return digest ?? 0;
    },
  };
  known.set(entry, { of: machine, before, result });
  return result;
};

let hasWarned = false;

/** The request has no effect. A plain state machine has no form of error, so its client retries until its deadline. */
export const dropped = <A>(machine: LimitedMachine<A>, before: Copy<A>): Omit<Computed<A>, 'digest'> => {
  if (!hasWarned)
    process.emitWarning(
      `the primary and the backup of ${machine.name} computed different results for a request, so it had no effect. Run the same code, with the same inputs and Node.js, on both nodes`,
      'Warning',
      'IRONKEEL_RESULTS_DIFFER',
    );
  hasWarned = true;
  return { copy: { machine: before.machine }, reply: machine.serviceLimits?.differenceReply };
};
