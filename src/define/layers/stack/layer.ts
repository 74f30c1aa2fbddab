/** The types that the parts of a stack share. Inside this directory, the types of the two layers are hidden. */
import type { ActionRecord } from '../../../host/action-record.js';
import type { ActionStep } from '../../../protocol/actions.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { ActionTypes } from '../../../refinement/definition.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import type { Check } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import type { TypedSystem } from '../../define-system.js';
import type { StackedActions } from './protocol.js';
import type { Layers, LowerMessage, Routes, Side } from './routes.js';

/** A step of one layer's spec. */
export type LayerStep<U, L> =
  { readonly side: 'upper'; readonly step: U } | { readonly side: 'lower'; readonly step: L };

/** The types of `stack(upper, lower)`. */
export interface Stacked<U extends SystemTypes, L extends SystemTypes> {
  readonly constants: Layers<U['constants'], L['constants']>;
  readonly host: Layers<U['host'], L['host']>;
  readonly state: Layers<U['state'], L['state']>;
  readonly message: U['message'] | LowerMessage<L['message']>;
  readonly step: ActionStep<U['message'] | LowerMessage<L['message']>>;
  readonly action: ActionRecord;
  readonly history: Layers<U['history'], L['history']>;
  readonly spec: Layers<U['spec'], L['spec']>;
  readonly specStep: LayerStep<U['specStep'], L['specStep']>;
}

/** The types of any one layer. */
export interface AnyLayer extends ActionTypes, SystemTypes {
  readonly action: ActionRecord;
  readonly step: ActionStep<Tagged>;
}

/** The types of any stack. */
export type AnyStack = Stacked<AnyLayer, AnyLayer>;

/** What every part of a stack is derived from. */
export interface Stack {
  readonly systems: Layers<TypedSystem<AnyLayer>>;
  readonly routes: Routes;
  readonly actions: StackedActions;
}

/** `transition` as the layer `side` sees it; `undefined` for a step of the other layer. */
export const layerTransition = (
  { routes, actions }: Stack,
  side: Side,
  { host, before, step: outer, after, sends }: Transition<AnyStack>,
): Transition<AnyLayer> | undefined => {
  const step = actions.innerStep(side, outer);
  if (step === undefined) return undefined;
  const own = side === 'upper' ? sends : sends.flatMap((packet) => routes.seenBy(side, packet) ?? []);
  return { host, before: before[side], step, after: after[side], sends: own };
};

/** Adds the name of a layer to the evidence of a violation. In nested stacks, the innermost name stays. */
export const inLayer = (layer: string, check: Check): Check =>
  E.isRight(check) ? check : E.left({ ...check.left, evidence: { layer, ...check.left.evidence } });
