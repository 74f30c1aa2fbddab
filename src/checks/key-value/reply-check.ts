/** Adds a check of the clients' replies to a simulated cluster's history. */
import type { Change } from '../../refinement/cluster/cluster.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { Violation } from '../../spec/check.js';
import type { SimulatedCluster } from '../simulator/simulated-system.js';

/** A check that sees more than the linearizability checker, which takes each key alone and has no clock. */
export interface ReplyCheck<S = unknown, M = unknown> {
  /** Self-tests, keyed by description. Each feeds the check a wrong observation, which the check must then report. */
  readonly selfTests: Readonly<Record<string, () => void>>;
  handled?(change: Change<S, M>): void;
  /** Returns the first violation. It is skipped if the history itself is not linearizable. */
  judge(): Violation | undefined;
  counts(): Readonly<Record<string, number>>;
  /** The answered requests of clients that the history does not record. */
  completed?(): Readonly<Record<string, number>>;
}

const nonzero = (counts: Readonly<Record<string, number>> = {}): Readonly<Record<string, number>> =>
  Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));

/**
 * Adds `check` to the cluster's history check. A linearizability violation takes precedence over a violation of
 * `check`, because it shrinks to a smaller counterexample.
 */
export const withReplyCheck = <T extends HostTypes>(
  cluster: SimulatedCluster<T>,
  check: ReplyCheck<T['state'], T['message']>,
): SimulatedCluster<T> => {
  const { history, tally } = cluster;
  if (history === undefined) throw new Error('a check of replies needs a cluster with a history');
  return {
    ...cluster,
    history: {
      strangerSent: (packet) => history.strangerSent(packet),
      spoil: () => history.spoil(),
      selfTests: { ...history.selfTests, ...check.selfTests },
      handled: (change) => {
        history.handled?.(change);
        check.handled?.(change);
      },
      judge: (evenClocks) => {
        const verdict = history.judge(evenClocks);
        const violation = verdict.answer === 'not' ? undefined : check.judge();
        if (violation !== undefined) return { answer: 'not', violation };
        if (verdict.answer !== 'linearizable' || check.completed === undefined) return verdict;
        return { ...verdict, completed: { ...verdict.completed, ...nonzero(check.completed()) } };
      },
    },
    tally: {
      observe: (transition, isPartitioned) => tally?.observe(transition, isPartitioned),
      counts: () => ({ ...tally?.counts(), ...nonzero(check.counts()) }),
    },
  };
};
