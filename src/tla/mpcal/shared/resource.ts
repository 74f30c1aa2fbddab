/**
 * Resources: what backs a `ref` parameter on a node (docs/pluscal.md). Each has an imperative host side, and
 * a pure model that the judge runs. The judge also checks the model's values against the parameter's mapping macro.
 */
import type { Mapping } from '../../pluscal/program/program.js';
import type { Span } from '../../syntax/source.js';
import type { Data } from '../values/data.js';

/** A `ref` parameter of one instance of an archetype, with its resource. */
export interface Use {
  /** Its position among the uses of the deployment. */
  readonly id: number;
  readonly instance: string;
  readonly archetype: string;
  readonly parameter: string;
  /** The global variable that is passed, or a unique name if the argument is an expression. */
  readonly variable: string;
  /** Whether the argument is an expression, so that each process has a cell of its own. */
  readonly isPerProcess: boolean;
  readonly indexCount: number;
  /** The mapping macro, if the instance names one. */
  readonly mapping: Mapping | undefined;
  /** The resource's name in the deployment section, such as `mailbox`. */
  readonly resource: string;
  readonly span: Span;
}

/** One read or write by the process `self`. `path` holds the indices. */
export interface Access {
  readonly use: Use;
  readonly self: Data;
  readonly path: readonly Data[];
}

/** A TLA+ expression with parameters. It throws a `DataError` if it has no value. */
export type Formula = (...args: Data[]) => Data;

/** The options of a resource in the deployment section. Each method throws an error with the line of a mistake. */
export interface ResourceOptions {
  /** A number, a quantity such as `150ms`, or a constant expression. */
  number(name: string, fallback: number, min: number, max: number): number;
  /** One of `values`. The first is the default. */
  choice<const T extends string>(name: string, values: readonly T[]): T;
  text(name: string): string | undefined;
  /** A TLA+ expression, which may use `parameters`, the spec's definitions and `NodeCount`. */
  formula(name: string, parameters: readonly string[]): Formula | undefined;
  /** Refuses the deployment, at the line of the option `name` or of the resource. */
  refuse(name: string | undefined, sentence: string): never;
}

/** A request that clients may send. */
export interface RequestForm {
  readonly arguments: readonly string[];
  /** Builds the value that `input` yields from the arguments. By default it is a record of them. */
  readonly value: Formula | undefined;
  /** Converts the arguments to their declared types. Throws a `DataError` if one does not fit. */
  readonly convert?: ((args: readonly string[]) => readonly Data[]) | undefined;
}

/** The `clients` part of the deployment section. */
export interface ClientSettings {
  readonly requests: ReadonlyMap<string, RequestForm>;
  /** Whether the spec or the node matches replies to requests and recognizes retries. */
  readonly sessions: 'spec' | 'node';
  /** Extracts a reply's result from the value that is written to `output`. */
  readonly result: Formula | undefined;
}

/** What a resource knows about its place in the cluster. Nodes are numbered from 1, in the configuration's order. */
export interface ResourceSetup {
  /** The variable behind the resource, or the kind's first name if it `isPerNode`. */
  readonly name: string;
  /** The parameters that share this resource, on all nodes. */
  readonly uses: readonly Use[];
  readonly options: ResourceOptions;
  readonly node: number;
  readonly nodeCount: number;
  readonly clients: ClientSettings;
  /** The directory of the cluster configuration. */
  readonly directory: string;
  /** The processes that have the parameter, on all nodes. */
  processesOf(use: Use): readonly { readonly self: Data; readonly node: number }[];
  /**
   * The node that the option `owner` gives for `index`. By default it is the node of the process whose identifier is
   * `index`, or its first component. `undefined` if there is none.
   */
  ownerOf(index: Data): number | undefined;
  /** Whether a label reads the parameter. */
  isRead(use: Use): boolean;
  /** The initial value of the whole variable. If it `isPerProcess`, that is a function of `self`. */
  initial(use: Use): Data;
  /** If the read macro yields any element of a set, the test for that set. */
  yieldable(use: Use): Formula | undefined;
  /** How many values the write macro accepts before it blocks, counting up to `countMax`. */
  capacityOf(access: Access, countMax: number): number;
}

/** A client's request. `client` identifies its sender and session. */
export interface ClientRequest {
  readonly client: string;
  readonly seqno: number;
  readonly name: string;
  readonly args: readonly string[];
}

/** A reply, or a hint that the client should ask another node. */
export type ClientReply = { readonly result: Data } | { readonly node: number };

/** What both sides of a resource can do. The node discards whatever an aborted attempt has sent. */
export interface ResourceIo {
  /** The clock reading of the current step. */
  readonly nowMs: number;
  /** Sends to this resource on another node. The packet may be lost, duplicated or reordered. */
  send(node: number, payload: Data): void;
  reply(client: string, seqno: number, reply: ClientReply): void;
  /** Call it in a read or write that blocks. After the abort, the node calls `acquire` with `wanted`. */
  want(wanted: Data): void;
  /** Counts a message as dropped, although the packet that carried it has been handled. */
  countDropped(): void;
}

/**
 * The host side of a resource. `S` is its state as the model has it. An attempt of a label makes any number of reads
 * and writes, and then `commit` or `abort` is called on each resource that it has used.
 */
export interface HostResource<S> {
  /** `undefined` blocks the attempt. The node retries in its next step, or after another process has had an effect. */
  read(access: Access): Data | undefined;
  /** False blocks the attempt. */
  write(access: Access, value: Data): boolean;
  /** Returns whether the attempt changed the resource. A loop that changes and sends nothing is parked. */
  commit(): boolean;
  abort(): void;
  /** Handles a packet from another node. False drops and counts it, and must leave the state as it was. */
  receive?(node: number, payload: Data): boolean;
  /** Like `receive`, for a client's request. */
  request?(request: ClientRequest): boolean;
  /** Answers a request that `request` has dropped with an error, if it is invalid. Returns whether it is. */
  refuse?(request: ClientRequest): boolean;
  /** Removes the request that the next read would yield, and answers it with an error. */
  reject?(reason: string): void;
  /** The time of the next `tick`, or `Infinity`. */
  dueAtMs?(): number;
  /** Called once the clock has reached `dueAtMs`, which it must move into the future. */
  tick?(): void;
  /** Follows `want`. Returns false if there is nothing to do, such as when the lock has been requested already. */
  acquire?(wanted: Data): boolean;
  /** Follows each label that changes the `pc` or the locals of a process with the resource. Returns like `commit`. */
  moved?(self: Data): boolean;
  /** Called first whenever the node's process starts, with a new random seed. */
  boot?(seed: number): void;
  /** The abstraction function. The result is plain data that is never modified afterwards. */
  state(): S;
  restore(state: S): void;
}

/** The judge's own copy of the variables behind resources, on which it runs the mapping macros. */
export interface Cells {
  get(access: Access): Data;
  set(access: Access, value: Data): void;
  /** Runs the read macro so that it yields `value`. False, and no change, if it cannot. */
  tryRead(access: Access, value: Data): boolean;
  /** Like `tryRead`, but stops the node with an error that names the macro. */
  read(access: Access, value: Data): void;
  /** Runs the write macro, and prefers a choice that changes the cell. False if it blocks. */
  tryWrite(access: Access, value: Data): boolean;
  /** Like `tryWrite`, but stops the node with an error that names the macro. */
  write(access: Access, value: Data): void;
}

/** What a model can do. */
export interface ModelIo extends ResourceIo {
  readonly cells: Cells;
}

/**
 * The protocol side of a resource: pure functions that mirror `HostResource`. `undefined` means blocked or dropped.
 * Return the same state object if nothing changes. A field of the state named `ghost` is not compared with the host.
 */
export interface ResourceModel<S> {
  readonly init: S;
  /**
   * The value that the host must have read. `observed` is what it has read, if the kind `isObserved`; it is `undefined`
   * when the protocol runs without a host.
   */
  read(state: S, access: Access, io: ModelIo, observed?: Data): { readonly state: S; readonly value: Data } | undefined;
  write(state: S, access: Access, value: Data, io: ModelIo): S | undefined;
  /** Called at the end of a label that has used the resource. */
  commit?(state: S, io: ModelIo): S;
  receive?(state: S, node: number, payload: Data, io: ModelIo): S | undefined;
  request?(state: S, request: ClientRequest, io: ModelIo): S | undefined;
  refuse?(request: ClientRequest, io: ModelIo, state: S): boolean;
  reject?(state: S, reason: string, io: ModelIo): S | undefined;
  dueAtMs?(state: S): number;
  tick?(state: S, io: ModelIo): S;
  acquire?(state: S, wanted: Data, io: ModelIo): S | undefined;
  moved?(state: S, self: Data, io: ModelIo): S;
  boot?(state: S, seed: number, io: ModelIo): S;
}

/** Both sides of one resource on one node. */
export interface Resource<S> {
  host(io: ResourceIo): HostResource<S>;
  readonly model: ResourceModel<S>;
}

/** A property of one resource on all nodes together, which the simulator and the audit check after every step. */
export interface ResourceInvariant<S> {
  readonly name: string;
  /** If given, it is checked only if the spec makes one of these assumptions and the deployment does not accept it. */
  readonly assumptions?: readonly string[];
  /** `states` are the models' states on the nodes whose processes have the resource. */
  holds(states: readonly S[]): boolean;
}

/** A kind of resource. A node has one instance for each variable that is passed to parameters of this kind. */
export interface ResourceKind<S = unknown> {
  /** Its names in the deployment section. Several names are views of one instance, such as `mailbox` and `length`. */
  readonly names: readonly string[];
  /** The names of its options. */
  readonly options: readonly string[];
  /** Whether a node has a single instance for all variables. */
  readonly isPerNode?: boolean;
  /** Whether the host records each value that it reads, because no model can predict it. */
  readonly isObserved?: boolean;
  /** Whether a write has an effect outside the node, so that it blocks while the protocol runs without its host. */
  readonly needsHost?: boolean;
  readonly invariants?: readonly ResourceInvariant<S>[];
  /** Whether the model calls `io.cells` itself. By default the judge runs the macro after each read and write. */
  readonly runsMacros?: boolean;
  /** Whether a process may read only the cells of its own node. The deployment is refused if one does not. */
  readonly readsOwnCells?: boolean;
  /** Whether only the processes of one node may use each cell. The deployment is refused otherwise. */
  readonly isLocal?: boolean;
  /** Called for each node when the configuration is checked. It must not open anything: `host` may. */
  create(setup: ResourceSetup): Resource<S>;
}
