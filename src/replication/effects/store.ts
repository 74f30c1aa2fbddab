/**
 * The replicated state of a service from protocol version 10 on, and the entries that change it. No user's code runs
 * here. Safety rests on the comparison of stamps alone, and never on knowing which node leads.
 */
import { asReloaded } from '../../protocol/purity/reloaded.js';
import { noteStoredState, startClosingMaps, storageMistake } from '../../protocol/purity/storable.js';
import { applyPatch, InvalidPatch } from '../../protocol/values/encoded-patch.js';
import type { ResultHistory } from '../../spec/result-history.js';
import { Divergence } from '../../spec/stop-node.js';
import type { Applied, ServiceCommand } from '../shared/application.js';
import type { Contents } from './contents.js';
import { decodePayload, type Link, linkIn, type Stamp } from './link.js';
import type { SharedContents } from './shared-contents.js';

export const storeMarker = 'ironkeel.store';

export interface Store extends Contents, Stamp {
  readonly [storeMarker]: 1;
  /** The parts of the next effect. */
  readonly staged: readonly Uint8Array[];
  readonly limitBytes: number | null;
  /** The service's time at the last effect, and the application's time at which that effect executed. */
  readonly clock: readonly [serviceMs: number, applicationMs: number];
  /** The results of an earlier protocol version, which the members go on confirming until the first claim. */
  readonly history: ResultHistory | null;
}

export const isStore = (app: unknown): app is Store =>
  typeof app === 'object' && app !== null && (app as Store)[storeMarker] === 1 && 'history' in app;

/** The service's time when the application's is `applicationMs`. It never gains on real time. */
export const serviceTime = ({ clock }: Store, applicationMs: number): number =>
  clock[0] + Math.max(0, applicationMs - clock[1]);

/** The contents as a user's code gets them. The first call on a state that was read from a file freezes it. */
export const contentsOf = ({ version, state, timers, usedBytes, code, events, keys }: Contents): Contents => {
  startClosingMaps();
  return { version, state: asReloaded(state), timers, usedBytes, code, events, keys };
};

/** What the next patch starts from. The first one replaces everything, because replicas may differ until then. */
export const patchBase = (contents: Contents): Contents | null => (contents.code === null ? null : contents);

/** Applies a patch. The leader does so too, so that it continues from the very state that its followers will have. */
export const patchedContents = (before: Contents, patch: Uint8Array): Contents => {
  const base = patchBase(before);
  const after = applyPatch(base, patch) as Contents;
  if (after.state === base?.state) return after;
  storageMistake(base?.state, after.state);
  if (typeof after.state === 'object' && after.state !== null) noteStoredState(after.state);
  return after;
};

const isNext = (store: Store, { epoch, owner, link }: Stamp): boolean =>
  epoch === store.epoch && owner === store.owner && link === store.link;

const contentsAfter = (store: Store, patch: Uint8Array): Contents => {
  try {
    return patchedContents(contentsOf(store), patch);
  } catch (error) {
    // The leader has applied this patch to the state with the same stamp.
    if (error instanceof InvalidPatch) throw new Divergence("the leader's patch does not fit this replica's state");
    throw error;
  }
};

const afterEffect = (store: Store, link: Link, timeMs: number, shared: SharedContents): Applied<Store> => {
  const { patch, reply } = decodePayload([...store.staged, link.bytes]);
  const contents = patch.length === 0 ? store : shared.after(link, patch.length, () => contentsAfter(store, patch));
  const state: Store = {
    [storeMarker]: 1,
    epoch: store.epoch,
    owner: store.owner,
    link: store.link + 1,
    staged: store.staged.length === 0 ? store.staged : [],
    limitBytes: store.limitBytes,
    clock: [link.timeMs, timeMs],
    version: contents.version,
    state: contents.state,
    timers: contents.timers,
    usedBytes: contents.usedBytes,
    code: contents.code,
    history: store.history,
    ...(contents.events && { events: contents.events }),
    ...(contents.keys && { keys: contents.keys }),
  };
  return { state, reply };
};

/** Executes a session's request. `undefined` means that it is void: unevaluated, or evaluated on another state. */
export const afterRequest = (
  store: Store,
  value: Uint8Array,
  timeMs: number,
  shared: SharedContents,
): Applied<Store> | undefined => {
  const link = linkIn(value);
  return link !== undefined && isNext(store, link) ? afterEffect(store, link, timeMs, shared) : undefined;
};

/** An engine may order a claim twice. The second must not reset the chain that has grown from the first. */
const afterClaim = (store: Store, [from, owner = 0]: readonly number[]): Store =>
  from === store.epoch ? { ...store, epoch: from + 1, owner, link: 0, staged: [], history: null } : store;

/** Executes a claim, a part, or an effect without a request. The commands of earlier protocol versions are void. */
export const afterCommand = (store: Store, given: ServiceCommand, timeMs: number, shared: SharedContents): Store => {
  const { command, values, bytes } = given;
  if (command === 'claim') return afterClaim(store, values);
  const [epoch = 0, owner = 0, number = 0] = values;
  if (bytes === undefined || !isNext(store, { epoch, owner, link: number })) return store;
  if (command === 'part') return { ...store, link: number + 1, staged: [...store.staged, new Uint8Array(bytes)] };
  return afterEffect(store, { epoch, owner, link: number, timeMs: given.timeMs ?? 0, bytes }, timeMs, shared).state;
};
