/**
 * Folds the chosen operations into the replicated state (README.md, "Executing a batch"), and records the spec steps of
 * each. Only the checks use it, and it shares no execution code with the host or the protocol.
 */
import type { Budget } from '../../../key-value/budget.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { equalValues } from '../../../refinement/values/index.js';
import { E } from '../../../spec/prelude.js';
import { effectsIn, type ServiceCommand } from '../../shared/application.js';
import { budgetAfter, isPostponed } from '../../shared/budgets.js';
import { type Configuration, firstLimits, type ServiceParameters } from '../../shared/configuration.js';
import {
  type Batch,
  batchCodec,
  type CloseRequest,
  configurationsMax,
  type DoneRecord,
  type EndedRecord,
  type ExecuteRequest,
  type Former,
  formerMax,
  isCommand,
  type Membership,
  type MembersRequest,
  type OpenRequest,
  replicasMax,
  requestDigest,
  sessionIdsMax,
  sessionsCodec,
  wireMax,
} from '../../shared/messages.js';
import { operationsIn, type RsmStep, replyOf, timeSteps } from '../../spec.js';

/** A live session (README.md, "A replica's state"). */
export interface FoldedSession {
  readonly token: number;
  readonly floor: number;
  readonly high: number;
  readonly ordered: boolean;
  readonly opener: string;
  readonly use: number;
  readonly usedAt: number;
}

/** The state machine after a number of operations. */
export interface Fold {
  readonly time: number;
  readonly app: unknown;
  readonly uses: number;
  readonly nextSession: number;
  readonly sessions: PersistentMap<number, FoldedSession>;
  readonly tokens: PersistentMap<number, number>;
  /** By position, from `endedFirst` to `endedNext` - 1. */
  readonly ended: PersistentMap<number, EndedRecord>;
  readonly endedFirst: number;
  readonly endedNext: number;
  readonly done: PersistentMap<number, DoneRecord>;
  readonly replyBytes: number;
  readonly membership: Membership;
  /** Ghost: what the executed requests have spent since they have budgets. */
  readonly spentBytes?: number;
}

/** A spec step of an operation, with its reply (for an execution) and the application's state after it. */
export interface Taken {
  readonly step: RsmStep;
  readonly reply: Uint8Array | undefined;
  readonly app: unknown;
}

/** The state machine before the first operation. */
export const foldOfNothing = ({ app, replicas, parameters }: Configuration): Fold => ({
  time: 0,
  app: app.initial,
  uses: 0,
  nextSession: 0,
  sessions: PersistentMap.empty(),
  tokens: PersistentMap.empty(),
  ended: PersistentMap.empty(),
  endedFirst: 0,
  endedNext: 0,
  done: PersistentMap.empty(),
  replyBytes: 0,
  membership: {
    ...{ configuration: 1, since: 0, awaited: null, former: [] },
    members: replicas.map((address) => ({ address, key: '', life: 0 })),
    limits: firstLimits(parameters),
  },
});

/** The membership after a request, still with the old number and position; `undefined` if nothing changes. */
const membersAfter = (m: Membership, r: MembersRequest): Membership | undefined => {
  const byAddress = new Map(m.members.map((member) => [member.address, member]));
  if (r.tag === 'replace') {
    const member = m.members[r.member] ?? (r.member === m.members.length ? m.awaited : null);
    if (member === null) return undefined;
    // A Map keeps existing members at their index, and appends new ones.
    byAddress.set(member.address, { ...member, life: r.life });
    const isNew = byAddress.size > m.members.length;
    return { ...m, members: [...byAddress.values()], awaited: isNew ? null : m.awaited };
  }
  const { add, remove, limits } = r;
  if (add === null && remove === null)
    return limits === null || equalValues(limits, m.limits) ? undefined : { ...m, limits };
  const isAwaited = remove !== null && m.awaited?.address === remove;
  const isMember = remove !== null && byAddress.delete(remove);
  if (remove !== null && !isAwaited && !isMember) return undefined;
  if (byAddress.size === 0) return undefined;
  const stays = isAwaited ? null : m.awaited;
  if (add !== null && (stays !== null || byAddress.has(add.address) || byAddress.size >= replicasMax)) return undefined;
  const former: Former[] = [...m.former];
  const was = m.members.find(({ address }) => address === remove);
  if (remove !== null) former.push({ address: remove, life: was === undefined ? null : was.life });
  return {
    ...m,
    members: [...byAddress.values()],
    awaited: add ?? stays,
    limits: limits ?? m.limits,
    former: former.filter(({ address }) => add === null || address !== add.address).slice(-formerMax),
  };
};

/** The execution of one batch. */
class Operation {
  readonly taken: Taken[] = [];
  readonly #c: Configuration;
  /** The cluster's parameters, with the session limits that were in effect before the batch. */
  readonly #parameters: ServiceParameters;
  #fold: Fold;
  #spentBytes = 0;

  constructor(c: Configuration, fold: Fold) {
    this.#c = c;
    this.#parameters = { ...c.parameters, ...fold.membership.limits };
    this.#fold = fold;
  }

  get fold(): Fold {
    return this.#fold;
  }

  /** Advances the log's time to the batch's stamp, unless it is already later. */
  advance(batch: Batch): void {
    for (const step of timeSteps(this.#fold.time, batch, this.#fold.membership.version ?? 1)) {
      const { membership: m } = this.#fold;
      const membership = step.tag === 'skip' ? { ...m, pausedMs: step.time - this.#applicationTime } : m;
      this.#fold = { ...this.#fold, time: step.time, membership };
      this.#took(step);
    }
  }

  get #applicationTime(): number {
    return this.#fold.time - (this.#fold.membership.pausedMs ?? 0);
  }

  tick(): void {
    const { app, time } = this.#fold;
    const pausedMs = time - this.#applicationTime;
    this.#fold = { ...this.#fold, app: this.#c.app.expiry?.sweep(app, this.#applicationTime, pausedMs) ?? app };
    this.#took({ tag: 'tick' });
  }

  open({ client, token, ordered, opener }: OpenRequest): void {
    const id = this.#fold.nextSession;
    if (this.#fold.tokens.has(token) || id >= sessionIdsMax) return;
    const { sessionsMax, sessionIdleMs, sessionShare } = this.#parameters;
    let instead: number | null = null;
    const own = opener === '' ? [] : this.#byUse().filter((s) => this.#fold.sessions.get(s)?.opener === opener);
    if (own.length >= sessionShare) {
      instead = own[0] as number;
      this.#end(instead, sessionsMax);
    } else if (this.#fold.sessions.size >= sessionsMax) {
      instead = this.#byUse()[0] as number;
      const idleMs = this.#fold.time - (this.#fold.sessions.get(instead) as FoldedSession).usedAt;
      if (idleMs <= sessionIdleMs) return;
      this.#end(instead, sessionsMax);
    }
    const f = this.#fold;
    const use = f.uses + 1;
    this.#fold = {
      ...f,
      uses: use,
      nextSession: id + 1,
      sessions: f.sessions.set(id, { token, floor: 1, high: 0, ordered, opener, use, usedAt: f.time }),
      tokens: f.tokens.set(token, id),
    };
    this.#took({ tag: 'open', client, token, ordered, opener, instead });
  }

  close({ client, session }: CloseRequest): void {
    const live = this.#fold.sessions.get(session);
    if (live === undefined) return;
    this.#forgetSession(session);
    this.#took({ tag: 'close', client, session, token: live.token });
  }

  /** Changes the membership in operation `opn`. The spec takes no step here, because it does not model members. */
  changeMembers(r: MembersRequest, opn: number): void {
    const { membership: m } = this.#fold;
    if (m.configuration !== r.configuration || r.configuration >= configurationsMax) return;
    const after = membersAfter(m, r);
    if (after === undefined) return;
    this.#fold = { ...this.#fold, membership: { ...after, configuration: m.configuration + 1, since: opn + 1 } };
  }

  setQuota(version: number, quotaBytes: number): void {
    const f = this.#fold;
    this.#fold = { ...f, app: this.#c.app.quota?.set(f.app, quotaBytes) ?? f.app };
    this.#took({ tag: 'upgrade', version, quotaBytes });
  }

  command(version: number, command: ServiceCommand): void {
    const f = this.#fold;
    this.#fold = { ...f, app: this.#c.app.command?.(f.app, command, this.#applicationTime) ?? f.app };
    this.#took({ tag: 'upgrade', version, ...command });
  }

  upgrade(version: number): void {
    const f = this.#fold;
    if (version <= (f.membership.version ?? 1)) return;
    const app = this.#c.app.upgraded?.(f.app, version) ?? f.app;
    this.#fold = { ...f, app, membership: { ...f.membership, version } };
    this.#took({ tag: 'upgrade', version });
  }

  /** Called after the batch's requests, since new limits apply only to later batches. */
  end(): void {
    const { limits } = this.#fold.membership;
    const { sessionsMax, sessionIdleMs, sessionShare, replyBytesMax } = this.#parameters;
    if (!equalValues(limits, { sessionsMax, sessionIdleMs, sessionShare, replyBytesMax }))
      this.#took({ tag: 'limit', limits });
  }

  execute(r: ExecuteRequest): void {
    const live = this.#fold.sessions.get(r.session);
    if (live === undefined || r.floor > r.seqno) return;
    if (r.floor > live.floor) this.#raise(r, live);
    const { sessionWindow: window } = this.#parameters;
    const s = this.#fold.sessions.get(r.session) as FoldedSession;
    const place = r.seqno - s.floor;
    if (place < 0 || place >= window) return;
    const key = r.session * window + (r.seqno % window);
    if (
      this.#fold.done.has(key) ||
      this.#fold.time >= r.until ||
      (s.ordered && r.seqno !== Math.max(s.high + 1, s.floor))
    )
      return;
    if (this.#apply(r, s, key)) this.#makeRoom(key);
  }

  #took(step: RsmStep, reply?: Uint8Array): void {
    this.taken.push({ step, reply, app: this.#fold.app });
  }

  #raise({ client, session, floor }: ExecuteRequest, s: FoldedSession): void {
    const f = this.#fold;
    const gone = this.#entries(session, (entry) => entry.seqno < floor);
    const sessions = f.sessions.set(session, { ...s, floor });
    this.#fold = { ...f, sessions, ...this.#without(gone) };
    this.#took({ tag: 'raise', client, session, token: s.token, floor });
  }

  /** Returns false if the request is postponed or void. */
  #apply({ client, session, seqno, until, value }: ExecuteRequest, s: FoldedSession, key: number): boolean {
    const f = this.#fold;
    const budget = budgetAfter(this.#spentBytes, f.membership.version ?? 1);
    const effects = effectsIn(this.#c.app, f.app);
    const effect = effects?.apply(f.app, value, this.#applicationTime);
    if (effects !== undefined && effect === undefined) return false;
    const { app, reply } = effect === undefined ? this.#answered(value, budget) : { ...effect, app: effect.state };
    if (budget.limitBytes < Infinity) this.#spentBytes += budget.spentBytes;
    if (isPostponed(budget)) return false;
    const [use, high] = [f.uses + 1, seqno > s.high ? seqno : s.high];
    this.#fold = {
      ...f,
      app,
      uses: use,
      sessions: f.sessions.set(session, { ...s, high, use, usedAt: f.time }),
      done: f.done.set(key, { session, seqno, digest: requestDigest(value), reply }),
      replyBytes: f.replyBytes + reply.length,
      ...(budget.limitBytes < Infinity && { spentBytes: (f.spentBytes ?? 0) + budget.spentBytes }),
    };
    this.#took({ tag: 'execute', client, session, token: s.token, seqno, until, value }, reply);
    return true;
  }

  /** Applies a request's operations, or none if together they exceed `budget` or the size of a message. */
  #answered(value: Uint8Array, budget: Budget): { readonly app: unknown; readonly reply: Uint8Array } {
    let { app } = this.#fold;
    const time = this.#applicationTime;
    let length = 0;
    const replies: Uint8Array[] = [];
    const operations = operationsIn(value);
    for (const operation of operations) {
      const next = this.#c.app.apply(app, operation, time, budget);
      length += 4 + next.reply.length;
      if (length > wireMax.valueBytes || (operations.length > 1 && budget.isExceeded))
        return { app: this.#fold.app, reply: replyOf([]) };
      app = next.state;
      replies.push(next.reply);
    }
    const reply = replyOf(replies);
    return { app: this.#c.app.recorded?.(this.#fold.app, app, reply) ?? app, reply };
  }

  /** The live sessions, the least recently used first. */
  #byUse(): readonly number[] {
    return [...this.#fold.sessions].sort(([, a], [, b]) => a.use - b.use).map(([id]) => id);
  }

  #end(session: number, most: number): void {
    const { high } = this.#fold.sessions.get(session) as FoldedSession;
    this.#forgetSession(session);
    const f = this.#fold;
    const ended = f.ended.set(f.endedNext, { session, high });
    const tooMany = Math.max(ended.size - most, 0);
    const dropped = Array.from({ length: tooMany }, (_, i) => f.endedFirst + i);
    this.#fold = {
      ...f,
      ended: dropped.reduce((rest, position) => rest.delete(position), ended),
      endedFirst: f.endedFirst + tooMany,
      endedNext: f.endedNext + 1,
    };
  }

  #forgetSession(id: number): void {
    const f = this.#fold;
    const { token } = f.sessions.get(id) as FoldedSession;
    const rest = this.#without(this.#entries(id, () => true));
    this.#fold = { ...f, sessions: f.sessions.delete(id), tokens: f.tokens.delete(token), ...rest };
  }

  /** Discards the replies of the least recently used sessions until the rest fit. The reply at key `given` stays. */
  #makeRoom(given: number): void {
    const { replyBytesMax, sessionWindow } = this.#parameters;
    const stays = this.#fold.done.get(given)?.reply?.length ?? 0;
    const isFull = (): boolean => this.#fold.replyBytes > replyBytesMax && this.#fold.replyBytes > stays;
    if (!isFull()) return;
    for (const session of this.#byUse()) {
      if (!isFull()) return;
      const keys = this.#entries(
        session,
        (e) => e.reply !== null && e.session * sessionWindow + (e.seqno % sessionWindow) !== given,
      );
      if (keys.length === 0) continue;
      let { done, replyBytes } = this.#fold;
      const seqnos: number[] = [];
      for (const key of keys) {
        const entry = done.get(key) as DoneRecord;
        seqnos.push(entry.seqno);
        replyBytes -= entry.reply?.length ?? 0;
        done = done.set(key, { ...entry, reply: null });
      }
      this.#fold = { ...this.#fold, done, replyBytes };
      this.#took({ tag: 'forget', session, seqnos });
    }
  }

  /** The keys of a session's `wanted` entries in `done`. Each session has a contiguous key range. */
  #entries(session: number, wanted: (entry: DoneRecord) => boolean): readonly number[] {
    const { sessionWindow: window } = this.#parameters;
    const { done } = this.#fold;
    const keys: number[] = [];
    const add = (key: number): void => {
      const entry = done.get(key);
      if (entry !== undefined && entry.session === session && wanted(entry)) keys.push(key);
    };
    if (done.size < window) for (const key of done.keys()) add(key);
    else for (let key = session * window; key < (session + 1) * window; key++) add(key);
    return keys;
  }

  #without(keys: readonly number[]): Pick<Fold, 'done' | 'replyBytes'> {
    let { done, replyBytes } = this.#fold;
    for (const key of keys) {
      replyBytes -= done.get(key)?.reply?.length ?? 0;
      done = done.delete(key);
    }
    return { done, replyBytes };
  }
}

/** The state after operation `opn`, and the spec steps that it took. A malformed batch takes none. */
export const folded = (
  c: Configuration,
  fold: Fold,
  opn: number,
  batch: Uint8Array,
): { readonly fold: Fold; readonly taken: readonly Taken[] } => {
  const decoded = batchCodec.decode(batch);
  if (E.isLeft(decoded)) return { fold, taken: [] };
  const operation = new Operation(c, fold);
  operation.advance(decoded.right);
  for (const r of decoded.right.requests) {
    if (r.tag === 'open') operation.open(r);
    else if (r.tag === 'close') operation.close(r);
    else if (r.tag === 'replace' || r.tag === 'change') operation.changeMembers(r, opn);
    else if (r.tag === 'upgrade' && r.quotaBytes !== undefined) operation.setQuota(r.version, r.quotaBytes);
    else if (r.tag === 'upgrade' && isCommand(r)) operation.command(r.version, r);
    else if (r.tag === 'upgrade') operation.upgrade(r.version);
    else if (r.tag === 'tick') operation.tick();
    else operation.execute(r);
  }
  operation.end();
  return operation;
};

/** The sessions of a fold as a transfer carries them (README.md, "The state on the wire"). */
export const sessionsBytes = (fold: Fold): Uint8Array => {
  const sessions = [...fold.sessions].sort(([a], [b]) => a - b).map(([id, session]) => ({ id, ...session }));
  const done = [...fold.done].sort(([a], [b]) => a - b).map(([, entry]) => entry);
  const ended = [...fold.ended].sort(([a], [b]) => a - b).map(([, entry]) => entry);
  const { time, uses, nextSession, endedFirst: first, membership } = fold;
  return sessionsCodec.encode({ time, uses, nextSession, sessions, done, first, ended, membership });
};
