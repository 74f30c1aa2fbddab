/** The protocol state of a node, and the interpreted program that it runs. */
import type { Span } from '../../syntax/source.js';
import type { CompiledBlock } from '../interpreter/blocks.js';
import type { MacroRunner } from '../interpreter/macros.js';
import type { Addresses, NodeLayout, ProcessState, Variables } from '../shared/layout.js';

/** The constants of a cluster. */
export interface NodeConstants {
  readonly nodes: Addresses['nodes'];
  /** Whether the constants of `deployment.simulation` apply. */
  readonly isSimulated: boolean;
}

export interface NodeState {
  readonly place: NodeConstants & Addresses;
  /** In the order of the layout. */
  readonly processes: readonly ProcessState[];
  readonly variables: Variables;
  readonly resources: {
    /** The state of each model, by the resource's name. */
    readonly states: Readonly<Record<string, unknown>>;
    /** Ghost state: the variables as the mapping macros see them. */
    readonly cells: Variables;
  };
  /** Messages and requests that had the wrong shape, or found no room. */
  readonly dropped: number;
}

export interface Machine {
  readonly layout: NodeLayout;
  /** For each process of the layout, its labels by location. */
  readonly labels: readonly ReadonlyMap<string, { readonly run: CompiledBlock; readonly span: Span }>[];
  /** By the `id` of a use. */
  readonly macros: readonly (MacroRunner | undefined)[];
  /** By the `id` of a use, the position of its resource in the layout. */
  readonly resourceOf: readonly number[];
  /** For each process, the positions of the resources that are told when it moves. */
  readonly followers: readonly (readonly number[])[];
}
