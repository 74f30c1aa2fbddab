/**
 * Who judges the steps of a running node, and who goes on in its host's place once one was refused (docs/reduction.md,
 * "Who is right?").
 */
import type { Host } from '../host/host.js';
import type { StepRecord } from '../host/step/step-io.js';
import { checkOf, stopsNode } from '../refinement/check-kind.js';
import type { KnownMembers, Side, SystemDefinition } from '../refinement/definition.js';
import { ComponentComparison } from '../refinement/host/component-comparison.js';
import { covering } from '../refinement/host/covering.js';
import { HostJudge } from '../refinement/host/host-judge.js';
import { writeNodeTrace } from '../refinement/host/node-trace.js';
import { reductionObligation } from '../refinement/host/obligation.js';
import type { Transition } from '../refinement/host/transition.js';
import { ProtocolRunner } from '../refinement/run/protocol-runner.js';
import type { HostOf, HostTypes } from '../refinement/system-types.js';
import { type Check, holds, type Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { ClusterConfig } from '../system/cluster-file/cluster-file.js';

/** How much of each step is judged before its packets leave. The reduction obligation always is. */
export type CheckLevel = 'inline' | 'off';

const nobody: ReturnType<KnownMembers<unknown>['newcomers']> = [];

type Steps<T extends HostTypes> = readonly StepRecord<T['action']>[];

/** The constants of one side. The system has found the cluster right before. */
export const constantsOf = async <T extends HostTypes>(
  { constantsFor }: SystemDefinition<T>,
  config: ClusterConfig,
  side: Side,
): Promise<T['constants']> => {
  const constants = await constantsFor(config, side);
  if (E.isLeft(constants))
    throw new Error(`the ${side} cannot load the constants that the host uses: ${constants.left.join()}`);
  return constants.right;
};

/** The judge of one node. Its constants nobody else has. */
export class NodeJudge<T extends HostTypes> {
  readonly #definition: SystemDefinition<T>;
  readonly #config: ClusterConfig;
  readonly #me: EndPoint;
  readonly #host: HostOf<T>;
  readonly #constants: T['constants'];
  readonly #judge: HostJudge<T> | undefined;
  /** Who acts in the host's place, once a step of it was refused. */
  #understudy: ReturnType<NonNullable<SystemDefinition<T>['understudy']>> | undefined;

  private constructor(
    definition: SystemDefinition<T>,
    config: ClusterConfig,
    me: EndPoint,
    host: HostOf<T>,
    constants: T['constants'],
    judge: HostJudge<T> | undefined,
  ) {
    this.#constants = constants;
    this.#definition = definition;
    this.#config = config;
    this.#me = me;
    this.#host = host;
    this.#judge = judge;
  }

  /** Makes the judge of `host`. `constants`: its own. */
  static async of<T extends HostTypes>(
    definition: SystemDefinition<T>,
    config: ClusterConfig,
    me: EndPoint,
    host: HostOf<T>,
    check: CheckLevel,
    constants: T['constants'],
  ): Promise<NodeJudge<T>> {
    if (check === 'off') return new NodeJudge(definition, config, me, host, constants, undefined);
    const { refinement, service } = definition;
    const spec = service?.(await constantsOf(definition, config, 'service'));
    const judge = new HostJudge(refinement, constants, me, 'changed', spec);
    return new NodeJudge(definition, config, me, host, constants, judge);
  }

  /**
   * The node comes back, and its host goes on from `state`; or else its protocol, where the system cannot restore host
   * code, or restored it wrongly.
   */
  resume(state: T['state']): void {
    this.#judge?.resume(state);
    if (!this.#restored(state)) this.#understudy = this.#definition.understudy?.(this.#me, state);
  }

  /** The node takes part again in another life, without its memory; before its first step. The state of that. */
  returnAs(life: number, first?: T['state']): T['state'] {
    const { returning, refinement } = this.#definition;
    if (returning === undefined) throw new Error(`${this.#definition.name} does not support rejoining`);
    const state = returning.from(first ?? refinement.protocol.init(this.#constants, this.#me), life);
    this.resume(state);
    return state;
  }

  /** What the node knows of its cluster's members, in the words of `KnownMembers`. */
  get standing() {
    const { returning, members } = this.#definition;
    const { state } = this;
    const of = <S>(known: KnownMembers<S> | undefined, at: S) => ({
      isIn: known?.isIn(at) ?? true,
      hasLeft: known?.hasLeft(at) ?? false,
      newcomers: known?.newcomers(at) ?? nobody,
      parameters: known?.parameters?.(at),
    });
    return state === undefined ? of(members, this.#host as T['host']) : of(returning, state);
  }

  #restored(state: T['state']): boolean {
    const { restore, refinement } = this.#definition;
    if (restore === undefined) return false;
    try {
      restore(this.#host, state);
      const compareAll = (): Check => new ComponentComparison(refinement.components).full(this.#host, state);
      return E.isRight(this.#judge?.compareAll(this.#host) ?? compareAll());
    } catch {
      // Host code that fails at this is as wrong as if it had come to another state.
      return false;
    }
  }

  /** The protocol's state after the last step; `undefined` where nobody keeps it. */
  get state(): T['state'] | undefined {
    if (this.#judge !== undefined) return this.#judge.state;
    const { actor } = this;
    return actor instanceof ProtocolRunner ? (actor.state as T['state']) : undefined;
  }

  /** Whose steps are judged. */
  get actor(): Host<T['message'], T['action']> {
    return (this.#understudy as Host<T['message'], T['action']> | undefined) ?? this.#host;
  }

  /** Whether host code is compared with its protocol. */
  get compares(): boolean {
    return this.#judge !== undefined;
  }

  get stepsChecked(): number {
    return this.#judge?.stepsChecked ?? 0;
  }

  /** Whether the host acts, and no understudy in its place. */
  get hostActs(): boolean {
    return this.#understudy === undefined;
  }

  /** Before the first step: the components look at all of the state, and the host's first is the protocol's. */
  begin(): Check {
    if (this.#judge === undefined) return holds;
    const { components, trace } = this.#definition.refinement;
    const covered = covering(components, this.#judge.state, this.#me, trace.strip);
    return E.isLeft(covered) ? covered : this.compareAll();
  }

  /** Compares everything. The state of a host that acts no longer is of no interest. */
  compareAll(): Check {
    return (this.hostActs ? this.#judge?.compareAll(this.#host) : undefined) ?? holds;
  }

  /** `Right` lets the step's packets leave. */
  judge(record: StepRecord<T['action']>): E.Either<Violation, unknown> {
    const judge = this.#judge;
    const understudy = this.#understudy;
    if (judge !== undefined && understudy === undefined) return judge.judge(record, this.#host);
    const obligation = reductionObligation(record.events);
    if (judge === undefined || understudy === undefined || E.isLeft(obligation)) return obligation;
    return judge.judgeOwn(record, understudy.taken as readonly Transition<T>[]);
  }

  /** The protocol, from the last right state, where it is the host that erred, and no disk, judge or protocol. */
  understudyFor({ code, kind }: Violation): Host<T['message'], T['action']> | undefined {
    const isHosts = code !== 'JOURNAL_NOT_WRITTEN' && stopsNode(checkOf(code, kind));
    if (this.#judge === undefined || !isHosts || !this.hostActs) return undefined;
    this.#understudy = this.#definition.understudy?.(this.#me, this.#judge.state);
    return this.#understudy as Host<T['message'], T['action']> | undefined;
  }

  /** The text of a file that `replay` opens; `steps` are the last ones. None where nobody kept the protocol's state. */
  traceOf(violation: Violation, steps: Steps<T>): string | undefined {
    if (this.#judge === undefined) return undefined;
    const { name, refinement } = this.#definition;
    const { nodes, application, administrators, parameters } = this.#config;
    const { steps: count, state } = this.#judge.base(steps.length);
    const described = { nodes, application: application ?? null, parameters };
    const cluster = administrators === undefined ? described : { ...described, administrators };
    return writeNodeTrace(
      { system: name, node: this.#me, cluster, violation, base: state, steps: steps.slice(steps.length - count) },
      refinement.trace.strip,
    );
  }
}
