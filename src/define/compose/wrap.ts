/** `wrapSystem`: the one way in which `lift`, `stack` and `replicated` make a system from another. */
import type { ActionTypes } from '../../refinement/definition.js';
import { idleMonitorOf } from '../../refinement/monitor/nesting.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { ModuleFault } from '../../services/modules/modules.js';
import { type SystemParts, systemOf, type TypedSystem } from '../define-system.js';
import { type InnerView, type ProjectedPart, type ProjectedParts, projectedParts } from './projection.js';
import { projectedProof } from './proofs.js';

/**
 * Five parts have no row. The result keeps `proofs` if the view has `transition`, and `userCode` if `constants` stay.
 * It never keeps `sendsEveryVote` or `earlyRequests`, because a wrapper may delay packets, or `monitor`, whose module
 * describes the inner protocol alone. A wrapper may derive its own `proofs`, `userCode` and `earlyRequests`, and a
 * `monitor` with `monitorAround`.
 */
type Part = Exclude<
  keyof SystemParts<ActionTypes & SystemTypes>,
  'proofs' | 'userCode' | 'sendsEveryVote' | 'earlyRequests' | 'monitor'
>;

/**
 * What becomes of each part of a wrapped system. `same`: it is copied. `projected`: it is restated for the wrapper's
 * states and messages. `derived`: the wrapper supplies it. `dropped`, or no row: the result lacks it. Declare a table
 * as `Required<PartTable>` to have the compiler demand a decision about every part that a later release adds.
 */
export type PartTable = {
  readonly [P in Part]?: 'same' | 'derived' | 'dropped' | (P extends ProjectedPart ? 'projected' : never);
};

/**
 * Makes a system around `inner`. `derive` returns the parts that `table` marks as `derived`, and may build them on the
 * projected ones. Throws a `ModuleFault` if it returns any other part, or if a required part is missing.
 */
export const wrapSystem = <T extends ActionTypes & SystemTypes, O extends ActionTypes & SystemTypes>(
  inner: TypedSystem<T>,
  table: PartTable,
  view: InnerView<T, O>,
  derive: (projected: ProjectedParts<O>) => Partial<SystemParts<O>>,
): TypedSystem<O> => {
  const marked = (treatment: PartTable[Part], parts: object): object =>
    Object.fromEntries(Object.entries(parts).filter(([part]) => table[part as Part] === treatment));
  const projected = projectedParts(inner.parts, view);
  const derived = derive(projected);
  const undeclared = Object.keys(derived).find(
    (part) => !['monitor', 'proofs', 'userCode', 'earlyRequests'].includes(part) && table[part as Part] !== 'derived',
  );
  if (undeclared !== undefined)
    throw new ModuleFault(
      `the wrapper of ${inner.name} supplies "${undeclared}": mark it as derived in its table of parts`,
    );
  const { proofs, userCode } = inner.parts;
  const { constants, transition } = view;
  const proved = proofs &&
    transition && {
      proofs: async () => (await proofs()).map((proof) => projectedProof<T, O>(proof, constants, transition)),
    };
  const { stateOf, stateOfHost: _, ...code } = userCode ?? {};
  const guarded = userCode &&
    table.constants === 'same' && {
      userCode: { ...code, ...(stateOf && { stateOf: (state: O['state']) => stateOf(view.state(state)) }) },
    };
  return systemOf({
    ...marked('same', inner.parts),
    ...marked('projected', projected),
    ...proved,
    ...guarded,
    ...idleMonitorOf(inner.parts),
    ...derived,
  } as SystemParts<O>);
};
