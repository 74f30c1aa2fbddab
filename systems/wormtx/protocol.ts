/**
 * WormTX's protocol (README.md). Each manager has one vote register for each transaction, which commits if all of them
 * hold the same yes. Anyone may write no into any register, so no node ever has to wait for another.
 */
import {
  actionsOf,
  type EndPoint,
  equalBytes,
  PersistentMap,
  type Successor,
  uncheckedProtocolOf,
} from '../../src/protocol/index.js';
import { type Call, type Result, type Token, unsafeToken } from '../wormspace/public/shared.js';
import {
  balanceMax,
  type Changes,
  type Configuration,
  type Message,
  no,
  type Purpose,
  type Tx,
  variantOf,
  voteAddress,
  yes,
} from './shared.js';

export interface Node {
  readonly me: EndPoint;
  readonly constants: Configuration;
  readonly txs: PersistentMap<number, Tx>;
  /** Accounts with a balance above 0. */
  readonly balances: PersistentMap<string, number>;
  /** The undecided transaction that holds each locked account. */
  readonly locks: PersistentMap<string, number>;
  readonly calls: PersistentMap<number, Purpose>;
  readonly nextCall: number;
  /** For each manager, a number below which it has decided every transaction. */
  readonly lows: readonly number[];
  /** Above every transaction that this node has heard of. */
  readonly top: number;
  /** Transactions below this one are forgotten. */
  readonly floor: number;
  /** On the first manager: the number of segments that are allocated, and of those that are trimmed. */
  readonly allocated: number;
  readonly trimmed: number;
  readonly tickAtMs: number;
}

type Moved = Successor<Node, Message>;
type Change = (s: Node) => Moved;

const quiet: Change = (state) => ({ state, sends: [] });

/** Applies the changes in order, and collects their packets. */
const inTurn = (s: Node, ...changes: readonly (Change | false)[]): Moved =>
  changes.reduce<Moved>((moved, change) => {
    const next = change ? change(moved.state) : quiet(moved.state);
    return { state: next.state, sends: [...moved.sends, ...next.sends] };
  }, quiet(s));

const send =
  (targets: readonly EndPoint[], message: Message): Change =>
  (state) => ({ state, sends: targets.map((target) => ({ source: state.me, target, message })) });

const call =
  (purpose: Purpose, made: Call): Change =>
  (s) =>
    send([s.me], { tag: 'registerCall', id: s.nextCall, call: made })({
      ...s,
      calls: s.calls.set(s.nextCall, purpose),
      nextCall: s.nextCall + 1,
    });

const managersOf = (s: Node): readonly EndPoint[] => s.constants.roles.manager;

/** The index of this node among the managers, or -1. */
export const storeOf = (s: Node): number => managersOf(s).indexOf(s.me);

/** The coordinator of a transaction in the variants A to D. Several coordinators take turns. */
const coordinatorOf = ({ constants: { roles } }: Node, tx: number): EndPoint | undefined =>
  roles.coordinator[tx % roles.coordinator.length];

const isOpen = (s: Node, op: Purpose['op'], tx: number, store: number): boolean =>
  [...s.calls.values()].some((open) => open.op === op && open.tx === tx && open.store === store);

const isInWindow = (s: Node, tx: number): boolean =>
  tx >= s.floor && tx < Math.min(...s.lows) + s.constants.parameters.openMax;

/** Changes the record of `tx`, which is created if necessary. */
const noting = (s: Node, tx: number, nowMs: number, changes: Partial<Tx>): Node => {
  const dueMs = nowMs + s.constants.parameters.voteTimeoutMs;
  const fresh = { changes: null, vote: null, known: managersOf(s).map(() => null), commit: null, client: null, dueMs };
  return { ...s, top: Math.max(s.top, tx + 1), txs: s.txs.set(tx, { ...(s.txs.get(tx) ?? fresh), ...changes }) };
};

/** The new balance of each of this node's accounts that `changes` touch. */
const balancesAfter = (s: Node, changes: Changes): ReadonlyMap<string, number> =>
  changes
    .filter(({ store }) => store === storeOf(s))
    .reduce(
      (all, { account, amount }) => all.set(account, (all.get(account) ?? s.balances.get(account) ?? 0) + amount),
      new Map<string, number>(),
    );

const write =
  (tx: number, store: number, token: Token | null): Change =>
  (s) => {
    const { vote, changes } = s.txs.get(tx) as Tx;
    const value = store === storeOf(s) && vote === 'yes' ? yes(changes as Changes) : no;
    return call(
      { op: 'write', tx, store },
      { op: 'write', address: voteAddress(s.constants, tx, store), value, token },
    )(s);
  };

const listen = (s: Node, tx: number, stores: readonly number[]): readonly Change[] =>
  stores.map((store) =>
    call({ op: 'listen', tx, store }, { op: 'listen', address: voteAddress(s.constants, tx, store), patient: false }),
  );

/** A manager votes, locks its accounts if the vote is yes, and writes the vote to its register. */
const vote =
  (tx: number, changes: Changes, nowMs: number): Change =>
  (s) => {
    const [store, variant, after] = [storeOf(s), variantOf(s.constants), balancesAfter(s, changes)];
    const isYes =
      changes.every((change) => change.store < managersOf(s).length) &&
      [...after].every(([account, balance]) => !s.locks.has(account) && balance >= 0 && balance <= balanceMax);
    const locks = isYes ? [...after.keys()].reduce((all, account) => all.set(account, tx), s.locks) : s.locks;
    const others = [...managersOf(s).keys()].filter((other) => other !== store);
    const capture = call({ op: 'capture', tx, store }, { op: 'capture', address: voteAddress(s.constants, tx, store) });
    return inTurn(
      noting({ ...s, locks }, tx, nowMs, { changes, vote: isYes ? 'yes' : 'no' }),
      ...listen(s, tx, variant >= 'D' ? others : []),
      variant === 'A' ? capture : write(tx, store, unsafeToken),
    );
  };

const outcome = (tx: number, t: Tx, changes: Changes): Message => {
  const isCommitted = t.commit === true && equalBytes(yes(t.changes as Changes), yes(changes));
  return { tag: 'outcome', tx, changes, is: isCommitted ? 'committed' : 'aborted' };
};

const decide =
  (tx: number, commit: boolean, nowMs: number): Change =>
  (before) => {
    let s = noting(before, tx, nowMs, { commit });
    const t = s.txs.get(tx) as Tx;
    for (const [account, balance] of t.vote === 'yes' ? balancesAfter(s, t.changes as Changes) : []) {
      const balances = balance === 0 ? s.balances.delete(account) : s.balances.set(account, balance);
      s = { ...s, locks: s.locks.delete(account), balances: commit ? balances : s.balances };
    }
    const announces = variantOf(s.constants) <= 'C' && coordinatorOf(s, tx) === s.me;
    const others = managersOf(s).filter((other) => other !== s.me);
    return inTurn(
      s,
      announces && send(others, { tag: 'decision', tx, commit }),
      t.client !== null && send([t.client], outcome(tx, t, t.changes as Changes)),
    );
  };

/** Only the content of a register counts, even for a manager's own vote: another manager may have written no first. */
const learn =
  (tx: number, store: number, value: Uint8Array, nowMs: number): Change =>
  (s) => {
    const t = s.txs.get(tx) as Tx;
    const known = t.known.with(store, value);
    const isComplete = value.length === 0 || !known.includes(null);
    const commit = known.every((one) => one !== null && one.length > 0 && equalBytes(one, value));
    return inTurn(noting(s, tx, nowMs, { known }), isComplete && decide(tx, commit, nowMs));
  };

/** What the coordinator does first. If it is a manager too, it prepares without a message. */
const coordinate =
  (tx: number, changes: Changes, nowMs: number): Change =>
  (s) =>
    inTurn(
      noting(s, tx, nowMs, { changes }),
      send(
        managersOf(s).filter((other) => other !== s.me),
        { tag: 'prepare', tx, changes },
      ),
      ...listen(s, tx, variantOf(s.constants) === 'C' ? [...managersOf(s).keys()] : []),
      storeOf(s) >= 0 && vote(tx, changes, nowMs),
    );

const returned = (s: Node, { op, tx, store }: Purpose, result: Result, nowMs: number): Moved => {
  if (op === 'trim') return quiet({ ...s, trimmed: Math.max(s.trimmed, tx + 1) });
  if (op === 'alloc') return quiet(result.is === 'written' ? { ...s, allocated: tx + 1 } : s);
  if (s.txs.get(tx)?.commit !== null) return quiet(s);
  if (result.is === 'captured') return write(tx, store, result.token)(s);
  if (result.is !== 'written') return quiet(s);
  const coordinator = coordinatorOf(s, tx);
  const reports = variantOf(s.constants) <= 'B' && store === storeOf(s) && coordinator !== s.me;
  const { value } = result;
  return inTurn(
    s,
    reports && send([coordinator as EndPoint], { tag: 'vote', tx, value }),
    learn(tx, store, value, nowMs),
  );
};

/** Forgets whole segments once every manager has decided them: until then, one of them may need their registers. */
const forgetting = (s: Node, lows: readonly number[]): Node => {
  const { retained, segmentLength } = s.constants.parameters;
  const floor = Math.max(0, Math.floor((Math.min(...lows) - retained) / segmentLength) * segmentLength);
  let { txs } = s;
  if (floor > s.floor) for (const tx of s.txs.keys()) if (tx < floor) txs = txs.delete(tx);
  return { ...s, lows, floor, txs };
};

const tick = (before: Node, nowMs: number): Moved => {
  const { parameters, nodes } = before.constants;
  const store = storeOf(before);
  let s = { ...before, tickAtMs: nowMs + parameters.tickMs };
  let low = s.lows[store] as number;
  while ((s.txs.get(low)?.commit ?? null) !== null) low++;
  // A record makes the manager recover a transaction whose messages it missed, or that its client abandoned.
  for (let tx = low; tx < s.top; tx++) if (!s.txs.has(tx)) s = noting(s, tx, nowMs, {});
  s = forgetting(s, s.lows.with(store, low));
  const [segment, lastTrimmed] = [s.allocated, s.floor / parameters.segmentLength - 1];
  const wanted = Math.min(s.top + 2 * parameters.segmentLength, Math.min(...s.lows) + parameters.openMax);
  const allocates = store === 0 && segment * parameters.segmentLength < wanted && !isOpen(s, 'alloc', segment, 0);
  const trims = store === 0 && lastTrimmed >= s.trimmed && !isOpen(s, 'trim', lastTrimmed, 0);
  return inTurn(
    s,
    send(
      nodes.filter((other) => other !== s.me),
      { tag: 'progress', low, top: s.top },
    ),
    allocates && call({ op: 'alloc', tx: segment, store: 0 }, { op: 'alloc', segment, owner: no }),
    trims && call({ op: 'trim', tx: lastTrimmed, store: 0 }, { op: 'trim', segment: lastTrimmed }),
  );
};

/** The transactions that a manager has a record of and has not decided. */
const undecided = (s: Node): readonly number[] => {
  const low = s.lows[storeOf(s)] ?? s.top;
  return Array.from({ length: s.top - low }, (_, i) => low + i).filter((tx) => s.txs.get(tx)?.commit === null);
};

/** Whether a node may still vote on `tx`, or coordinate it. */
const isUntouched = (s: Node, tx: number): boolean => {
  const t = s.txs.get(tx);
  return isInWindow(s, tx) && (t === undefined || (t.vote === null && t.commit === null));
};

/**
 * The first manager votes no on the numbers below `top` that it has not handed out. Otherwise another client could
 * begin one of them, commit the same changes, and take the first client's outcome for its own.
 */
const refusingBelow = (s: Node, top: number): Node => {
  let state = s;
  for (let tx = s.top; tx < top; tx++) state = noting(state, tx, 0, { vote: 'no', dueMs: 0 });
  return state;
};

/** Steps that releases up to 0.7.0 have logged lack the witness `refuses`, and take any number as begun. */
const isUnbegun = (s: Node, tx: number, refuses: true | undefined): boolean =>
  refuses === true && storeOf(s) === 0 && tx >= s.top;

const { on, onAt, at, choosing, onBoot } = actionsOf<Node, Message>();
const numbered = choosing<true | undefined>(() => [true]);
const optionally = <A extends object>(action: A): A => ({ ...action, isWitnessOptional: true });

const init = (constants: Configuration, me: EndPoint): Node => ({
  me,
  constants,
  txs: PersistentMap.empty(),
  balances: PersistentMap.empty(),
  locks: PersistentMap.empty(),
  calls: PersistentMap.empty(),
  nextCall: 0,
  lows: constants.roles.manager.map(() => 0),
  top: 0,
  floor: 0,
  allocated: 0,
  trimmed: 0,
  tickAtMs: 0,
});

export const txProtocol = uncheckedProtocolOf('wormtx', init, {
  boot: onBoot((s) => quiet(s.calls.size === 0 ? s : { ...s, calls: PersistentMap.empty() })),
  begin: on('begin', (s, { source, message: { nonce } }) =>
    storeOf(s) === 0 && isInWindow(s, s.top) && s.top < s.allocated * s.constants.parameters.segmentLength
      ? send([source], { tag: 'begun', nonce, tx: s.top })({ ...s, top: s.top + 1 })
      : undefined,
  ),
  commit: optionally(
    numbered.onAt('commit', (before, { source: client, message: { tx, changes } }, nowMs, refuses) => {
      const t = before.txs.get(tx);
      if (storeOf(before) < 0) return undefined;
      if (tx < before.floor) return send([client], { tag: 'outcome', tx, changes, is: 'forgotten' })(before);
      if (t !== undefined && t.commit !== null) return send([client], outcome(tx, t, changes))(before);
      if (!isUntouched(before, tx) || (t?.changes ?? null) !== null) return undefined;
      if (isUnbegun(before, tx, refuses))
        return quiet(noting(refusingBelow(before, tx + 1), tx, nowMs, { changes, client }));
      const [s, variant] = [noting(before, tx, nowMs, { changes, client }), variantOf(before.constants)];
      if (variant === 'F') return vote(tx, changes, nowMs)(s);
      const coordinator = variant === 'E' ? s.me : (coordinatorOf(s, tx) as EndPoint);
      return (
        coordinator === s.me ? coordinate(tx, changes, nowMs) : send([coordinator], { tag: 'start', tx, changes })
      )(s);
    }),
  ),
  start: optionally(
    numbered.onAt('start', (s, { source, message: { tx, changes } }, nowMs, refuses) => {
      if (!managersOf(s).includes(source) || !isUntouched(s, tx) || (s.txs.get(tx)?.changes ?? null) !== null)
        return undefined;
      return isUnbegun(s, tx, refuses) ? quiet(refusingBelow(s, tx + 1)) : coordinate(tx, changes, nowMs)(s);
    }),
  ),
  prepare: optionally(
    numbered.onAt('prepare', (s, { source, message: { tx, changes } }, nowMs, refuses) => {
      if (!s.constants.nodes.includes(source) || storeOf(s) < 0 || !isUntouched(s, tx)) return undefined;
      if (isUnbegun(s, tx, refuses)) return quiet(refusingBelow(s, tx + 1));
      return vote(tx, s.txs.get(tx)?.changes ?? changes, nowMs)(s);
    }),
  ),
  returned: onAt('registerReturn', (s, { message: { id, result } }, nowMs) => {
    const purpose = s.calls.get(id);
    return purpose && returned({ ...s, calls: s.calls.delete(id) }, purpose, result, nowMs);
  }),
  collect: onAt('vote', (s, { source, message: { tx, value } }, nowMs) =>
    managersOf(s).includes(source) && s.txs.get(tx)?.commit === null
      ? learn(tx, managersOf(s).indexOf(source), value, nowMs)(s)
      : undefined,
  ),
  obey: onAt('decision', (s, { source, message: { tx, commit } }, nowMs) =>
    source === coordinatorOf(s, tx) && s.txs.get(tx)?.commit === null ? decide(tx, commit, nowMs)(s) : undefined,
  ),
  recover: choosing<number>(undecided).at(
    (s) => Math.min(...undecided(s).map((tx) => (s.txs.get(tx) as Tx).dueMs)),
    (s, nowMs, tx) => {
      const t = s.txs.get(tx);
      if (t?.commit !== null || t.dueMs > nowMs) return undefined;
      const stores = [...t.known.keys()].filter((store) => t.known[store] === null && !isOpen(s, 'write', tx, store));
      const state = noting(s, tx, nowMs, { vote: t.vote ?? 'no', dueMs: nowMs + s.constants.parameters.voteTimeoutMs });
      return inTurn(state, ...stores.map((store) => write(tx, store, null)));
    },
  ),
  tick: at((s) => (storeOf(s) < 0 ? Infinity : s.tickAtMs), tick),
  progress: optionally(
    numbered.on('progress', (before, { source, message: { low, top } }, refuses) => {
      const store = managersOf(before).indexOf(source);
      if (store < 0 || (low <= (before.lows[store] as number) && top <= before.top)) return undefined;
      const s = isUnbegun(before, top - 1, refuses) ? refusingBelow(before, top) : before;
      return quiet(
        forgetting({ ...s, top: Math.max(s.top, top) }, s.lows.with(store, Math.max(low, s.lows[store] as number))),
      );
    }),
  ),
  // The transaction that locks an account may have committed on another manager, whose client already knows it.
  query: on('query', (s, { source, message: { nonce, account } }) =>
    storeOf(s) < 0 || s.locks.has(account)
      ? undefined
      : send([source], { tag: 'balance', nonce, amount: s.balances.get(account) ?? 0 })(s),
  ),
  status: on('statusRequest', (s, { source, message: { nonce } }) => {
    const store = storeOf(s) < 0 ? null : storeOf(s);
    return send([source], { tag: 'status', nonce, store, decided: s.lows[storeOf(s)] ?? 0, remembered: s.txs.size })(s);
  }),
});
