/** The part `recovery`, by which a user's system readmits a node that lost its disk (docs/write-a-protocol.md). */
import type { Hosted, KnownMembers, Returning } from '../refinement/definition.js';
import type { MonitorLink } from '../refinement/monitor/monitor.js';
import type { HostTypes } from '../refinement/system-types.js';
import { equalValues } from '../refinement/values/index.js';
import { assertFields } from '../services/known-fields.js';
import { ModuleFault } from '../services/modules/modules.js';
import { endPoint } from '../spec/endpoint.js';

/** How a node that has lost its data directory gets its state back from the other nodes. `S` is a node's state. */
export interface Recovery<S> {
  /** The node's first state after the loss. `incarnation` is a random positive integer that no earlier start had. */
  readonly start: (initial: S, incarnation: number) => S;
  /** Whether the node still lacks its state. It is not ready meanwhile. */
  readonly isRecovering: (state: S) => boolean;
  /** How many nodes the checks let recover at once. By default, and at most, a minority. */
  readonly nodesMax?: number;
}

const firstState = <S>({ start, isRecovering }: Recovery<S>, initial: S, incarnation: number): S => {
  const state = start(initial, incarnation);
  // Such a node would vote at once, although it has forgotten its promises.
  if (state === undefined || !isRecovering(state))
    throw new ModuleFault('start of "recovery" must return a state for which isRecovering is true');
  return state;
};

/** Throws a `ModuleFault` for a mistake. With a node's `initial` state, it also tries both functions. */
export const assertRecovery = <S>(recovery: Recovery<S>, initial?: S): void => {
  if (typeof recovery?.start !== 'function' || typeof recovery.isRecovering !== 'function')
    throw new ModuleFault('"recovery" needs the functions start(initial, incarnation) and isRecovering(state)');
  assertFields('"recovery"', recovery, ['start', 'isRecovering', 'nodesMax']);
  const { nodesMax = 1 } = recovery;
  if (!Number.isSafeInteger(nodesMax) || nodesMax < 1)
    throw new ModuleFault(`nodesMax of "recovery" must be a whole number from 1, but is ${nodesMax}`);
  if (initial === undefined) return;
  firstState(recovery, initial, 1);
  if (recovery.isRecovering(initial))
    throw new ModuleFault('isRecovering of "recovery" must be false for the initial state, or no cluster could start');
};

/** A new incarnation starts from the module's `Init`, which the proof allows only for a node that has done nothing. */
const assertTellsApart = <T extends HostTypes>({ node }: MonitorLink<T>): void => {
  const me = endPoint('10.0.0.1:7000');
  if (equalValues(node(me, 0), node(me, 1)))
    throw new ModuleFault(
      'the monitor gives all incarnations of a node one name, so its proof would not hold after a lost disk: use both arguments in "node: (me, incarnation) => ..." of its link, or remove "recovery"',
    );
};

const nobody: ReturnType<KnownMembers<unknown>['newcomers']> = [];

const membersBy = <S>(isRecovering: (state: S) => boolean): KnownMembers<S> => ({
  isIn: (state) => !isRecovering(state),
  hasLeft: () => false,
  newcomers: () => nobody,
});

interface RecoveringParts<T extends HostTypes> {
  readonly recovery?: Recovery<T['state']>;
  readonly returning?: Returning<T['state']>;
  readonly monitor?: MonitorLink<T> | undefined;
  readonly host?: () => Promise<Hosted<T> & { readonly isRecovering?: (host: T['host']) => boolean }>;
}

/** Replaces `recovery` by the parts that nodes and checks read. Throws a `ModuleFault` for a mistake. */
export const withRecovery = <T extends HostTypes, P extends RecoveringParts<T>>(given: P): P => {
  const { recovery, ...parts } = given;
  if (recovery === undefined) return given;
  assertRecovery(recovery);
  const { host, monitor, returning } = parts;
  if (returning !== undefined) throw new ModuleFault('give only one of "recovery" and "returning"');
  if (monitor !== undefined) assertTellsApart(monitor);
  const { isRecovering, nodesMax = Infinity } = recovery;
  const from = (initial: T['state'], life: number): T['state'] => firstState(recovery, initial, life);
  // A node with `--check off` has only its host. The simulator compares the two answers after every step.
  const hosted = async (load: NonNullable<typeof host>): Promise<Hosted<T>> => {
    const loaded = await load();
    return { ...loaded, members: membersBy(loaded.isRecovering ?? isRecovering) };
  };
  return {
    ...parts,
    returning: { ...membersBy(isRecovering), from, recoveringMax: nodesMax },
    ...(host && { host: () => hosted(host) }),
  } as P;
};
