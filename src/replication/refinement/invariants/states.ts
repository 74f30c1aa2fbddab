/** Invariants about what replicas have executed (IronFleet's RSL proof: Chosen and Execution). */
import { type ClusterInvariant, type Evidence, everyEntry, everyHost } from '../../../refinement/cluster/cluster.js';
import { changedEqual, firstDifference } from '../../../refinement/values/index.js';
import { equalBytes } from '../../../spec/bytes.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { ServiceReplica } from '../../protocol/state.js';
import type { ServiceMessage } from '../../shared/messages.js';
import type { Fold } from '../history/fold.js';
import type { ServiceChange, ServiceCluster, ServiceHistory } from '../history/history.js';

type Invariant = ClusterInvariant<ServiceReplica, ServiceMessage, ServiceHistory>;

/** The most operations that a replica has ever executed, even if it has since lost its state. */
export const reachedBy = (host: EndPoint, c: Pick<ServiceCluster, 'history' | 'hosts'>): number =>
  Math.max(c.history.reached.get(host) ?? 0, c.hosts.get(host)?.executor.opsComplete ?? 0);

/** Why `batch` is not what was chosen for the operation. */
const notChosen = (opn: number, batch: Uint8Array, c: ServiceCluster): Evidence => {
  const chosen = c.history.chosen.get(opn);
  if (chosen !== undefined && equalBytes(chosen, batch)) return undefined;
  return { opn, chosen: chosen === undefined ? 'nothing' : 'another batch' };
};

export const decidedWasChosen: Invariant = everyHost(
  'a decided operation was chosen, and so was every operation before it',
  'IronFleet RSL, Chosen: DecidedOperationWasChosen',
  (s, _host, c: ServiceCluster) => {
    const { opsComplete, decided } = s.executor;
    if (opsComplete >= c.history.folds.length) return { opsComplete, chosen: c.history.folds.length - 1 };
    return decided === null ? undefined : notChosen(opsComplete, decided.batch, c);
  },
);

export const suppliedWereChosen: Invariant = everyEntry(
  'the batches that a catch-up brought were chosen',
  'src/replication/README.md, "catchUpSupply"',
  (s: ServiceReplica) => s.transfer.supplied,
  (batch, opn, _s, _host, c: ServiceCluster) => notChosen(opn, batch, c),
);

export const logEntriesWereChosen: Invariant = everyEntry(
  'the executed log holds only chosen batches below the position of its replica',
  'src/replication/README.md, "A replica\'s state"',
  (s: ServiceReplica) => s.executor.log,
  (batch, opn, s, _host, c: ServiceCluster) => {
    const { logStart, opsComplete } = s.executor;
    return opn < logStart || opn >= opsComplete ? { opn, logStart, opsComplete } : notChosen(opn, batch, c);
  },
);

export const logIsWhole: Invariant = everyHost(
  'the log of executed batches has no gap',
  'src/replication/README.md, "A replica\'s state"',
  ({ executor: { log, logStart, opsComplete } }) =>
    log.size === opsComplete - logStart ? undefined : { size: log.size, logStart, opsComplete },
);

/** The parts of a replica's state that the executed operations determine, in the same form as `foldedParts`. */
const partsOf = ({ executor: { machine } }: ServiceReplica) => {
  const { uses, nextSession, live, tokens, ended, done, replyBytes } = machine.sessions;
  return {
    app: machine.app,
    sessions: live,
    tokens,
    done,
    ended: ended.items,
    membership: machine.membership,
    numbers: { time: machine.time, uses, nextSession, replyBytes, endedFirst: ended.first, endedNext: ended.next },
  };
};

const foldedParts = ({ time, uses, nextSession, replyBytes, endedFirst, endedNext, ...tables }: Fold) => ({
  ...tables,
  numbers: { time, uses, nextSession, replyBytes, endedFirst, endedNext },
});

const partNames = ['app', 'sessions', 'tokens', 'done', 'ended', 'membership', 'numbers'] as const;

/**
 * The first part of a replica's state that differs from the fold. Given a correct earlier state, it compares only the
 * entries that the replica changed and those that the fold changed. The latter reveal missed updates.
 */
const foldDifference = (s: ServiceReplica, c: ServiceCluster, before?: ServiceReplica): Evidence => {
  const { opsComplete } = s.executor;
  const fold = c.history.folds[opsComplete];
  if (fold === undefined) return { opsComplete, chosen: c.history.folds.length - 1 };
  const [is, shouldBe] = [partsOf(s), foldedParts(fold)];
  const was = before && partsOf(before);
  const shouldHaveBeen = before && foldedParts(c.history.folds[before.executor.opsComplete] as Fold);
  for (const part of partNames) {
    const difference =
      was === undefined || shouldHaveBeen === undefined
        ? firstDifference(is[part], shouldBe[part])
        : (changedEqual(was[part], is[part], shouldBe[part]) ??
          changedEqual(shouldHaveBeen[part], shouldBe[part], is[part]));
    if (difference !== undefined) return { opsComplete, part, path: difference.path.join('.') };
  }
  return undefined;
};

const statesFromScratch: Invariant = everyHost(
  "a replica's application state, sessions and kept replies are the fold of the chosen operations before its position",
  'IronFleet RSL, Execution: AppStateAlwaysValid, ReplyInReplyCacheIsAllowed',
  (s, _host, c: ServiceCluster) => foldDifference(s, c),
);

/** Compares incrementally after a step of at most one batch, and in full after a longer jump by state transfer. */
export const statesAreFolds: Invariant = {
  ...statesFromScratch,
  checkChange: (cluster: ServiceCluster, change: ServiceChange) => {
    const { before, after, host } = change;
    const isSmall =
      before !== undefined &&
      after !== undefined &&
      (before.executor === after.executor ||
        (after.executor.opsComplete - before.executor.opsComplete <= 1 &&
          foldDifference(after, cluster, before) === undefined));
    return statesFromScratch.checkChange(cluster, { ...change, host: isSmall ? undefined : host });
  },
};
