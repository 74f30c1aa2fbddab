/** What the host and the protocol of one node both start from. */
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Data } from '../values/data.js';
import type { Library } from '../values/library.js';
import type { Resource, ResourceKind, Use } from './resource.js';

export type Variables = Readonly<Record<string, Data>>;

/** The state of a process. It has ended if `pc` is no label. */
export interface ProcessState {
  readonly pc: string;
  readonly locals: Variables;
}

export interface PlacedProcess {
  readonly instance: string;
  readonly self: Data;
  readonly node: number;
  readonly initial: ProcessState;
}

export interface PlacedResource {
  readonly name: string;
  readonly kind: ResourceKind;
  readonly uses: readonly Use[];
  readonly resource: Resource<unknown>;
}

/** What compiled labels need besides their process. */
export interface SpecRuntime {
  /** The value that the deployment gives a constant. */
  constant(name: string): Data;
  readonly library: Library;
}

export interface NodeLayout {
  readonly runtime: SpecRuntime;
  readonly processes: readonly PlacedProcess[];
  /** The initial values of the variables. A node has all cells of each, and uses only its own. */
  readonly variables: Variables;
  /** The initial values of the variables behind resources. */
  readonly cells: Variables;
  /** The same resources, in the same order, on every node. */
  readonly resources: readonly PlacedResource[];
  /** Whether `either` starts at a varying branch, instead of the first. */
  readonly rotatesEither: boolean;
}

/** A node's address, and those of all nodes in the order of their numbers. */
export interface Addresses {
  readonly me: EndPoint;
  readonly nodes: readonly EndPoint[];
}

/** The name of the protocol action that runs a label. */
export const actionOf = (instance: string, location: string): string => `${instance}.${location}`;

/** How many labels without effect are remembered to recognize an idle loop. */
export const idleLabelsMax = 64;
