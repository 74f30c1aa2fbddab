/**
 * Judges the steps of a merged behavior, one atomic step after the other: first each host by its protocol, then the
 * whole cluster, and last each host by its monitor.
 */
import type { StepRecord } from '../../host/step/step-io.js';
import { ClusterJudge } from '../../refinement/cluster/cluster-judge.js';
import type { HostRefinement } from '../../refinement/host/host-refinement.js';
import { type Judged, refineStep } from '../../refinement/host/macro-step.js';
import type { OnSame } from '../../refinement/host/sends.js';
import type { Transition } from '../../refinement/host/transition.js';
import { unstarted } from '../../refinement/monitor/history.js';
import { linkFor, Monitor } from '../../refinement/monitor/monitor.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import type { AuditedSystem } from './audited-system.js';
import { nearestAllowedStep } from './nearest-step.js';
import type { Head } from './node-steps.js';
import type { DigestedPackets } from './packet-digests.js';
import type { Start } from './restarts.js';
import { SharedMessages, sharedBytesMin } from './shared-messages.js';

/** A step that an audit has judged, whether it passed or not. */
export interface AuditedStep {
  readonly node: EndPoint;
  readonly record: StepRecord<unknown>;
  /** The protocol steps that it refines. */
  readonly taken: readonly unknown[];
  /** The protocol's state, without its constants. */
  readonly before: unknown;
  readonly after: unknown;
  /** Absent if the step's place among those of other nodes is unknown, as when a journal is missing. */
  readonly spec?: { readonly before: unknown; readonly after: unknown };
}

export interface StepJudgeParts<T extends SystemTypes> {
  readonly system: AuditedSystem<T>;
  readonly constants: T['constants'];
  readonly hosts: readonly EndPoint[];
  readonly sent: DigestedPackets<T['message']>;
  readonly onStep?: ((step: AuditedStep) => void) | undefined;
}

/** Owns the protocol states of all hosts. It must not be used after a violation. */
export class StepJudge<T extends SystemTypes> {
  readonly #parts: StepJudgeParts<T>;
  readonly #cluster: ClusterJudge<T>;
  readonly #states: Map<EndPoint, T['state']>;
  readonly #monitors = new Map<EndPoint, Monitor<T>>();
  /** The system's refinement, with a codec that records each message's digest to avoid encoding it again. */
  readonly #refinement: HostRefinement<T>;
  readonly #onSame: OnSame<T['message']>;
  #stepsRefined = 0;
  #stepsChecked = 0;
  #fullChecks = 0;
  #requests = 0;

  constructor(parts: StepJudgeParts<T>) {
    this.#parts = parts;
    const { system, constants, hosts, sent } = parts;
    const { protocol, codec } = system.definition.refinement;
    const model = system.model(constants);
    const { steps } = model.refinement;
    const counted: typeof model = {
      ...model,
      refinement: {
        ...model.refinement,
        steps: (cluster, change, spec) => {
          const taken = steps(cluster, change, spec);
          for (const step of taken) this.#requests += system.requestsIn(step);
          return taken;
        },
      },
    };
    this.#cluster = new ClusterJudge(counted, protocol, constants, hosts, codec.encode, sent);
    const shared = new SharedMessages<T['message']>();
    const decode = (bytes: Uint8Array): E.Either<string, T['message']> => {
      const digest = sent.digest(bytes);
      const known = bytes.length < sharedBytesMin ? undefined : shared.get(digest);
      const message = known === undefined ? codec.decode(bytes) : E.right(known);
      if (E.isLeft(message)) return message;
      sent.decoded(message.right, digest);
      if (known === undefined && bytes.length >= sharedBytesMin) shared.set(digest, message.right, bytes.length);
      return message;
    };
    this.#refinement = { ...system.definition.refinement, codec: { ...codec, decode } };
    this.#onSame = (protocol, host) => sent.same(protocol.message, host.message);
    this.#states = new Map(hosts.map((host): [EndPoint, T['state']] => [host, protocol.init(constants, host)]));
  }

  /** Steps that refine the protocol. */
  get stepsRefined(): number {
    return this.#stepsRefined;
  }

  /** Refined steps that also passed the cluster-wide checks. */
  get stepsChecked(): number {
    return this.#stepsChecked;
  }

  /** How often the whole cluster was checked from scratch. */
  get fullChecks(): number {
    return this.#fullChecks;
  }

  get specSteps(): number {
    return this.#cluster.specSteps;
  }

  /** Requests of clients that the service answered. */
  get requests(): number {
    return this.#requests;
  }

  /**
   * Sets the protocol state of node `me` when its process starts. `isRestart` is true if an earlier process of the node
   * took steps.
   */
  start(me: EndPoint, constants: T['constants'], start: Start, isRestart: boolean): void {
    const { refinement, returning, monitor } = this.#parts.system.definition;
    const { protocol, trace } = refinement;
    let state = protocol.init(constants, me);
    // Combine the stored state with the current constants, as a real node does. The configuration may have gained
    // members since the state was stored.
    if (start.tag === 'recovered') state = trace.restore(state, trace.strip(this.#states.get(me) as T['state']));
    if (start.tag === 'recovered' && start.protocolVersion >= (trace.transfers?.droppedSince ?? 1))
      state = trace.transfers?.without(state) ?? state;
    if (start.tag === 'returned') state = returning?.from(state, start.life) ?? state;
    this.#states.set(me, state);
    if (isRestart && start.tag === 'returned') this.#cluster.returns(me, state);
    const link = linkFor(monitor, protocol);
    if (link === undefined) return;
    const life = start.tag === 'returned' ? start.life : 0;
    const saved = start.tag === 'recovered' ? this.#monitors.get(me)?.save() : unstarted(link, life);
    this.#monitors.set(me, new Monitor(link, constants, me, state, saved));
  }

  /** Judges the next step of the merged behavior. */
  judge(me: EndPoint, head: Pick<Head<T['action']>, 'record' | 'needs'>): Violation | undefined {
    const taken: Transition<T>[] = [];
    const before = this.#cluster.spec;
    const verdict = this.#refine(me, head, taken);
    const violation = E.isLeft(verdict) ? verdict.left : (this.#observe(verdict.right) ?? this.#monitor(me, taken));
    this.#parts.onStep?.({ ...this.#audited(me, head.record, taken), spec: { before, after: this.#cluster.spec } });
    return violation;
  }

  /** Host refinement and the monitor alone, which need no order between the hosts. */
  refine(me: EndPoint, head: Pick<Head<T['action']>, 'record' | 'needs'>): E.Either<Violation, Judged<T>> {
    const taken: Transition<T>[] = [];
    const verdict = this.#refine(me, head, taken);
    this.#parts.onStep?.(this.#audited(me, head.record, taken));
    const refusal = E.isLeft(verdict) ? undefined : this.#monitor(me, taken);
    return refusal === undefined ? verdict : E.left(refusal);
  }

  #monitor(me: EndPoint, taken: readonly Transition<T>[]): Violation | undefined {
    const check = this.#monitors.get(me)?.follow(taken, this.#refinement.protocol.consumes);
    return check !== undefined && E.isLeft(check) ? check.left : undefined;
  }

  #audited(node: EndPoint, record: StepRecord<unknown>, taken: readonly Transition<T>[]): AuditedStep {
    const { strip } = this.#refinement.trace;
    const state = this.#states.get(node) as T['state'];
    const [before, after] = [taken[0]?.before ?? state, taken.at(-1)?.after ?? state].map((each) => strip(each));
    return { node, record, taken: taken.map(({ step }) => step), before, after };
  }

  #refine(
    me: EndPoint,
    { record, needs }: Pick<Head<T['action']>, 'record' | 'needs'>,
    taken: Transition<T>[],
  ): E.Either<Violation, Judged<T>> {
    const { refinement } = this.#parts.system.definition;
    const before = this.#states.get(me) as T['state'];
    const { sent } = this.#parts;
    sent.nextStep(needs);
    const verdict = refineStep(this.#refinement, me, before, record, this.#onSame, taken);
    if (E.isLeft(verdict)) {
      const { code, rule, evidence } = verdict.left;
      const nearest = nearestAllowedStep(refinement, me, before, record);
      return E.left({ code, rule, evidence: { ...evidence, nearestAllowedStep: nearest } });
    }
    const last = verdict.right.at(-1);
    if (last !== undefined) this.#states.set(me, last.after);
    this.#stepsRefined++;
    return verdict;
  }

  /** Checks every invariant over the hosts and the history from scratch. */
  full(): Violation | undefined {
    this.#fullChecks++;
    const check = this.#cluster.invariantsFromScratch();
    return E.isLeft(check) ? check.left : undefined;
  }

  /** Prunes the history that no later step can need, assuming that the hosts in `ended` take no more steps. */
  forget(ended: ReadonlySet<EndPoint>): void {
    const { system, sent } = this.#parts;
    const { forget } = system;
    const keepFromOutside = (needed: (packet: Packet<T['message']>) => boolean): void => sent.keepFromOutside(needed);
    if (forget === undefined) return;
    this.#cluster.forget((history, spec, hosts) => forget({ history, spec, hosts, ended, keepFromOutside }));
  }

  #observe(transitions: Judged<T>): Violation | undefined {
    const { protocol } = this.#parts.system.definition.refinement;
    for (const transition of transitions) {
      const packet = protocol.consumes(transition.step);
      const outside = packet !== undefined && !this.#states.has(packet.source) ? this.#fromOutside(packet) : undefined;
      if (outside !== undefined) return outside;
      const check = this.#cluster.observe(transition);
      if (E.isLeft(check)) return check.left;
    }
    this.#stepsChecked++;
    return undefined;
  }

  /** Treats a client's packet as sent just before it is received. No host can observe the real send time. */
  #fromOutside(packet: Packet<T['message']>): Violation | undefined {
    if (!this.#parts.system.clientMessages.includes(packet.message.tag)) {
      const rule = 'a sender outside the cluster sends only client messages';
      return { code: 'FOREIGN_MESSAGE', rule, evidence: { packet: showValue(packet) } };
    }
    const check = this.#cluster.environmentSends(packet);
    return E.isLeft(check) ? check.left : undefined;
  }
}
