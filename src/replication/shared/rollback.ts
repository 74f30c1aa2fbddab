/** Takes an application back to its confirmed state (README.md, "Failed positions"). */
import { E } from '../../spec/prelude.js';
import { Divergence } from '../../spec/stop-node.js';
import type { AnyApplication } from './application.js';
import {
  batchCodec,
  type ExecuteRequest,
  isCommand,
  joined,
  parted,
  partHeaderBytes,
  type Request,
  wireMax,
} from './requests.js';
import { entriesOf, type Trail, type TrailEntry } from './trail.js';
import { afterSkippedCommand, placeOf, type Rollback } from './verdicts.js';

/** A request whose record in its session must change. */
export interface UndoneRequest {
  readonly session: number;
  readonly seqno: number;
  /** The session's `high` before it. */
  readonly high: number;
  /** The error of a request at the failed position. Without one, the request counts as not executed. */
  readonly failure: Uint8Array | undefined;
}

export interface RolledBack {
  readonly app: unknown;
  /** The latest first. */
  readonly undone: readonly UndoneRequest[];
  readonly trail: Trail;
}

const requestsOf = ({ batch }: TrailEntry): readonly Request[] => {
  const decoded = batchCodec.decode(batch);
  return E.isRight(decoded) ? decoded.right.requests : [];
};

/** Each request that took effect, by its index, with the earlier `high` of its session. */
const highsIn = ({ executed }: TrailEntry): ReadonlyMap<number, number> =>
  new Map(executed.flatMap((item, i) => (i % 2 === 0 ? [[item, executed[i + 1] as number] as const] : [])));

const withRequest = (
  application: AnyApplication,
  before: unknown,
  entry: TrailEntry,
  item: number,
  value: Uint8Array,
) => {
  const replies: Uint8Array[] = [];
  let app = before;
  let bytes = 0;
  for (const [i, operation] of parted(value).entries()) {
    const skipped = entry.skipped.includes(placeOf(item, i)) ? application.containment?.skipped(app, operation) : null;
    const { state, reply } = skipped ?? application.apply(app, operation, entry.timeMs);
    bytes += reply.length + partHeaderBytes;
    if (bytes > wireMax.valueBytes) return before;
    replies.push(reply);
    app = state;
  }
  return application.recorded?.(before, app, joined(replies)) ?? app;
};

/** A quota or a protocol version runs none of the user's requests, so a rollback keeps its effect. */
const withSetting = (application: AnyApplication, app: unknown, r: Request, version: number): unknown => {
  if (r.tag !== 'upgrade' || (r.command ?? r.verdict) !== undefined) return app;
  if (r.quotaBytes !== undefined) return application.quota?.set(app, r.quotaBytes) ?? app;
  return r.version === version ? (application.upgraded?.(app, version) ?? app) : app;
};

const executedAgain = (application: AnyApplication, before: unknown, entry: TrailEntry, version: number): unknown => {
  const highs = highsIn(entry);
  return requestsOf(entry).reduce((app, r, item) => {
    if (r.tag === 'execute') return highs.has(item) ? withRequest(application, app, entry, item, r.value) : app;
    if (entry.skipped.includes(placeOf(item)))
      return r.tag === 'upgrade' && isCommand(r) ? afterSkippedCommand(application, app, r) : app;
    if (r.tag === 'tick') return application.expiry?.sweep(app, entry.timeMs, entry.pausedMs) ?? app;
    if (r.tag === 'upgrade' && isCommand(r)) return application.command?.(app, r, entry.timeMs) ?? app;
    return withSetting(application, app, r, version);
  }, before);
};

/** The state before the failed position. Throws a `Divergence` unless it is the confirmed one. */
const confirmedState = (application: AnyApplication, trail: Trail, { position, digest }: Rollback, version: number) => {
  const stage = trail.stages.findLast((one) => one.position < position);
  const earlier = entriesOf(stage === undefined ? [] : [stage]).filter(([after]) => after < position);
  const app = earlier.reduce((state, [, entry]) => executedAgain(application, state, entry, version), stage?.app);
  if (stage !== undefined && application.historyOf?.(app)?.digest === digest) return app;
  throw new Divergence(`batch ${position} has failed, and this replica does not have the confirmed state before it`);
};

/** An application over bytes has no error reply. An empty value tells its client that nothing was executed. */
const failureOf = ({ containment }: AnyApplication, app: unknown, { value }: ExecuteRequest): Uint8Array =>
  joined(containment === undefined ? [] : parted(value).map((operation) => containment.disputed(app, operation)));

/** The result of a rollback that takes effect. `trail` includes its own batch, and `version` is the active one. */
export const rolledBack = (
  application: AnyApplication,
  trail: Trail,
  rollback: Rollback,
  version: number,
): RolledBack => {
  let app = confirmedState(application, trail, rollback, version);
  const undone: UndoneRequest[] = [];
  for (const [after, entry] of entriesOf(trail.stages)) {
    if (after < rollback.position) continue;
    const fails = after === rollback.position;
    const highs = highsIn(entry);
    for (const [item, r] of requestsOf(entry).entries()) {
      const high = highs.get(item);
      if (r.tag === 'execute' && high !== undefined) {
        const failure = fails ? failureOf(application, app, r) : undefined;
        undone.push({ session: r.session, seqno: r.seqno, high, failure });
      }
      if (fails && r.tag === 'tick') app = application.containment?.withTimersFailed(app, entry.timeMs) ?? app;
      app = withSetting(application, app, r, version);
    }
  }
  const decided = rollback.opn + 1;
  const abstentions = trail.abstentions.filter((from) => from > decided);
  return {
    app,
    undone: undone.reverse(),
    trail: { decided, failedAt: rollback.position, rolledBackAt: decided, abstentions, stages: [] },
  };
};
