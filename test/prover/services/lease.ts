/** Locks with leases, and a store that accepts a write only with the current fencing token. */
import { PersistentMap, S, service } from 'ironkeel';

interface Lease {
  readonly owner: string;
  readonly token: number;
  readonly untilMs: number;
}

interface State {
  readonly lastToken: number;
  readonly leases: PersistentMap<string, Lease>;
  /** The latest write under each lock. */
  readonly writes: PersistentMap<string, { readonly value: string; readonly token: number; readonly atMs: number }>;
}

const name = S.text(64);
const ttlMs = S.int(100, 60_000);
const init: State = { lastToken: 0, leases: PersistentMap.empty(), writes: PersistentMap.empty() };

function live({ leases }: State, name: string, nowMs: number): Lease | undefined {
  const lease = leases.get(name);
  return lease !== undefined && nowMs < lease.untilMs ? lease : undefined;
}

export const api = service({
  name: 'leases',
  init,
  requests: {
    acquire: {
      args: { name, owner: S.text(64), ttlMs },
      returns: S.nat,
      timed: true,
      apply: (state, { name, owner, ttlMs }, { nowMs, schedule }) => {
        const holder = live(state, name, nowMs);
        if (holder) return { error: `${holder.owner} holds ${name}` };
        const token = state.lastToken + 1;
        schedule(`expire ${name}`, ttlMs, { tag: 'expire', name });
        return [
          { ...state, lastToken: token, leases: state.leases.set(name, { owner, token, untilMs: nowMs + ttlMs }) },
          token,
        ];
      },
    },
    renew: {
      args: { name, token: S.nat, ttlMs },
      timed: true,
      apply: (state, { name, token, ttlMs }, context) => {
        const lease = live(state, name, context.nowMs);
        if (lease?.token !== token) return { error: 'the lease is lost' };
        const untilMs = Math.max(lease.untilMs, context.nowMs + ttlMs);
        context.schedule(`expire ${name}`, untilMs - context.nowMs, { tag: 'expire', name });
        return [{ ...state, leases: state.leases.set(name, { ...lease, untilMs }) }, 'ok'];
      },
    },
    release: {
      args: { name, token: S.nat },
      timed: true,
      apply: (state, { name, token }, { cancel }) => {
        if (state.leases.get(name)?.token !== token) return { error: 'the lease is lost' };
        cancel(`expire ${name}`);
        return [{ ...state, leases: state.leases.delete(name) }, 'ok'];
      },
    },
    expire: {
      args: { name },
      timed: true,
      apply: (state, { name }, { nowMs }) => [
        live(state, name, nowMs) ? state : { ...state, leases: state.leases.delete(name) },
        'ok',
      ],
    },
    write: {
      args: { name, token: S.nat, value: S.text(256) },
      timed: true,
      apply: (state, { name, token, value }, { nowMs }) => {
        const lease = state.leases.get(name);
        if (lease === undefined || lease.token !== token || nowMs >= lease.untilMs)
          return { error: 'the token is stale' };
        return [{ ...state, writes: state.writes.set(name, { value, token, atMs: nowMs }) }, 'ok'];
      },
    },
    get: {
      args: { name },
      returns: S.nullable(S.text(256)),
      read: ({ writes }, { name }) => writes.get(name)?.value ?? null,
    },
  },
  invariants: {
    'no two leases share a token': ({ leases }) =>
      new Set([...leases.values()].map(({ token }) => token)).size === leases.size,
    'no write is newer than the lease': ({ leases, writes }) =>
      [...leases].every(([name, { token }]) => (writes.get(name)?.token ?? 0) <= token),
    'a write happened during its lease': ({ leases, writes }) =>
      [...writes].every(([name, { token, atMs }]) => {
        const lease = leases.get(name);
        return lease?.token !== token || atMs < lease.untilMs;
      }),
  },
});

export default api;
