/**
 * Decides from the digests of one comparison whether a replica must stop (README.md, "Replicas compare themselves").
 */
import type { CopiedBatches } from '../../spec/copied-batches.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** What a replica reports of its state in one comparison. */
export interface Report {
  readonly digest: number;
  readonly copied?: CopiedBatches;
}

/** Why a replica must stop. */
export interface Verdict {
  /** The number of members whose differing digests count against it. */
  readonly different: number;
  /** Set if a stored copy computed its state: a member that differs, and that ran the build itself. */
  readonly native?: EndPoint;
}

/**
 * The reports of the replicas that ran the build itself for longest. Only the latest deployment counts. Otherwise a
 * replica that was the first to restart in one deployment would lose in the next, while it runs no copy at all.
 */
// Not simulated: replicas diverge only in runs that confirm results.
const mostNative = (reports: readonly (readonly [EndPoint, Report])[]): readonly (readonly [EndPoint, Report])[] => {
  const latest = Math.max(...reports.map(([, { copied }]) => copied?.since ?? 0));
  const nativeUntil = ({ copied }: Report): number =>
    copied === undefined || (copied.until ?? Infinity) <= latest ? Infinity : copied.since;
  const longest = Math.max(...reports.map(([, report]) => nativeUntil(report)));
  return reports.filter(([, report]) => nativeUntil(report) === longest);
};

/**
 * `undefined` if the replica `me` may go on. A state counts only if one of the most native replicas has it. Among such
 * states, the majority decides. A member that has not reported may have this replica's state.
 */
export const verdictOn = (
  me: EndPoint,
  { replicas, quorum }: { readonly replicas: readonly EndPoint[]; readonly quorum: number },
  reportsByReplica: ReadonlyMap<EndPoint, Report>,
): Verdict | undefined => {
  const mine = reportsByReplica.get(me)?.digest;
  const reports = [...reportsByReplica].filter(([replica]) => replica === me || replicas.includes(replica));
  if (mine === undefined || reports.every(([, { digest }]) => digest === mine)) return undefined;
  // Not simulated: replicas diverge only in runs that confirm results.
  return verdictAmong(mine, reports, replicas.length - quorum);
};

// Not simulated: replicas diverge only in runs that confirm results.
const verdictAmong = (
  mine: number,
  reports: readonly (readonly [EndPoint, Report])[],
  differentMax: number,
): Verdict | undefined => {
  const natives = mostNative(reports);
  const counted = new Set(natives.map(([, { digest }]) => digest));
  const different = reports.filter(([, { digest }]) => digest !== mine && counted.has(digest)).length;
  if (!counted.has(mine)) return { different, native: natives[0]?.[0] as EndPoint };
  return different > differentMax ? { different } : undefined;
};

/**
 * The verdict in a cluster that confirms results: only a majority that agrees stops a replica. If all differ, no client
 * gets a result, and the nodes keep running so that they can report who differs.
 */
export const majorityVerdictOn: typeof verdictOn = (me, { replicas, quorum }, reportsByReplica) => {
  const mine = reportsByReplica.get(me)?.digest;
  if (mine === undefined) return undefined;
  const digests = replicas.map((replica) => reportsByReplica.get(replica)?.digest ?? mine);
  const different = digests.filter((digest) => digest !== mine);
  const isMajority = (digest: number): boolean => different.filter((other) => other === digest).length >= quorum;
  return different.some(isMajority) ? { different: different.length } : undefined;
};
