/** A node's second phase: it founds its cluster, resumes in it, or joins it as a new incarnation. */

import type { LoopTime } from '../../host/main-loop.js';
import type { MembershipStatus } from '../../network/incarnation-filter.js';
import { foundersOf, letsForgottenIn } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { ClusterSearch } from '../bootstrap/cluster-search.js';
import { FoundingAgreement } from '../bootstrap/founding-agreement.js';
import type { JoiningNode } from '../bootstrap/joining-node.js';
import type { BootstrapRecord } from '../bootstrap/messages.js';
import type { Participation } from '../bootstrap/participation.js';
import { foundingLimit, type MemoryLimit } from '../memory-quota.js';
import { participationOf } from '../participations.js';
import { isNewAmong } from '../rejoin-rules.js';
import type { DurableNode } from '../storage/durable-node.js';
import { clearInitMark } from '../storage/init-mark.js';
import { clearJoining, markJoining } from '../storage/joining-mark.js';
import { restoredFrom } from '../storage/origin.js';
import type { ClusterWatch } from './cluster-watch.js';
import type { NodeContext, NodeStart } from './context.js';
import type { ResumedHost } from './resumed-host.js';

/** What an initial member knows from the bootstrap in which its process took part. */
export interface Founding {
  /** `undefined` if a member runs an earlier release, or a message was lost. */
  readonly version: number | undefined;
  readonly peerLimits: ReadonlyMap<EndPoint, MemoryLimit | undefined>;
}

/** A waiting member repeats its proposal in each period. */
const proposalPeriodsMax = 10;

interface EnteringParts<T extends HostTypes> {
  readonly durable: DurableNode<T> | undefined;
  readonly host: ResumedHost<T>;
  readonly watch: ClusterWatch<T> | undefined;
  readonly time: LoopTime;
  /** The host may take its first step. */
  readonly onBegin: (birth: BootstrapRecord) => void;
}

export class Entering<T extends HostTypes> {
  readonly #context: NodeContext<T>;
  readonly #parts: EnteringParts<T>;
  #participation: Participation | JoiningNode | undefined;
  #agreement: FoundingAgreement | undefined;
  #isFounding = false;
  #search: ClusterSearch | undefined;
  #cancelConsentPoll: (() => void) | undefined;

  constructor(context: NodeContext<T>, parts: EnteringParts<T>) {
    this.#context = context;
    this.#parts = parts;
  }

  /** It outlasts this phase, because it answers the nodes that start later. */
  get participation(): Participation | JoiningNode | undefined {
    return this.#participation;
  }

  /** `undefined` unless this process has helped to found a cluster that has protocol versions to switch to. */
  get founding(): Founding | undefined {
    if (!this.#isFounding) return undefined;
    const { cluster, me } = this.#context;
    const { version, limits = [] } = this.#agreement?.decision ?? {};
    const peerLimits = new Map(foundersOf(cluster.nodes).map(({ address }, i) => [address, limits[i] ?? undefined]));
    peerLimits.delete(me);
    return { version, peerLimits };
  }

  /** `state` is the recovered one. */
  start(start: NodeStart<T>, state: T['state'] | undefined): void {
    const store = this.#parts.durable?.store;
    // The log of a cluster that was restored from a snapshot starts from that state, also for a node that joins it.
    const isRestored = start.storage?.mayRejoin === true && store && restoredFrom(store) !== undefined;
    const origin = isRestored ? state : undefined;
    if (start.autoJoins === true && store?.birth === null) this.#bootstrapOrJoin(start, origin);
    else if (start.hasLostState) this.#enter(start, start.joins ? origin : undefined);
    else this.#enterWithConsent(start, start.joins ? origin : undefined);
  }

  /** Lets the peers learn that the protocol runs in place of the host code, if it does. */
  publishUnderstudy(): void {
    const { understudy } = this.#parts.host;
    if (understudy !== undefined && this.#participation !== undefined) this.#participation.understudy = understudy;
  }

  close(): void {
    this.#participation?.stop();
    this.#endSearch();
  }

  #bootstrapOrJoin(start: NodeStart<T>, origin: T['state'] | undefined): void {
    const { cluster, environment, listener, me, contacts } = this.#context;
    const { transport, timers, askPeriodMs, draw, control } = environment;
    const join = (): void => {
      this.#endSearch();
      this.#participation?.stop();
      listener.onAutoJoin?.();
      this.#enter({ ...start, hasLostState: true, mayRejoin: true }, origin);
    };
    if (start.hasLostState || isNewAmong(cluster.nodes, me)) {
      join();
      return;
    }
    const search = new ClusterSearch({
      contacts,
      transport,
      time: timers,
      askPeriodMs,
      question: draw(),
      onFound: join,
      onRefused: listener.onExcluded,
    });
    this.#search = control.set('search', search);
    search.start();
    this.#enterWithConsent({ ...start, mayRejoin: false }, undefined);
  }

  /** The first node stays out of the bootstrap until it has consent, so its peers cannot complete one either. */
  #enterWithConsent(start: NodeStart<T>, origin: T['state'] | undefined): void {
    const { environment, listener, writing } = this.#context;
    const { timers, askPeriodMs } = environment;
    const isAllowed = start.mayFound?.() ?? true;
    if (isAllowed === (this.#cancelConsentPoll !== undefined)) listener.onAwaitingConsent?.(!isAllowed);
    if (isAllowed) {
      this.#enter(start, origin);
      return;
    }
    const poll = (): void => writing(() => this.#enterWithConsent(start, origin));
    this.#cancelConsentPoll = timers.at(timers.nowMs() + askPeriodMs, poll);
  }

  /** Also releases the restored state, which the search holds for a rejoin. */
  #endSearch(): void {
    this.#cancelConsentPoll?.();
    this.#search?.stop();
    this.#search = this.#context.environment.control.set('search', undefined);
  }

  #enter(start: NodeStart<T>, origin: T['state'] | undefined): void {
    const { mayRejoin, hasLostState, autoJoins = false, storage, obstacleToFounding } = start;
    const isSearching = this.#search !== undefined;
    const { definition, cluster, terms, environment, listener, me, contacts, isStopped, passed } = this.#context;
    const { durable, host, watch, time, onBegin } = this.#parts;
    const { transport, draw } = environment;
    const store = durable?.store;
    const { life = draw(), birth = null } = store ?? {};
    const isNewIncarnation = ({ lives }: BootstrapRecord): boolean => lives[contacts.indexOf(me)] !== life;
    const agreement = this.#newAgreement(start, life);
    this.#participation = participationOf({
      environment,
      time,
      nodes: cluster.nodes,
      transport: {
        me,
        counters: transport.counters,
        onAside: (callback) => this.#listen(callback),
        sendAside: (target, bytes) => {
          if (birth === null) agreement?.accompany(target, bytes);
          transport.sendAside(target, bytes);
        },
        enter: (standing) => this.#speakAs(standing),
      },
      terms: store?.terms ?? terms,
      life,
      birth,
      letsIn: letsForgottenIn(definition),
      returns: mayRejoin || (birth !== null && isNewIncarnation(birth)),
      forgotten: hasLostState,
      members: () => host.members,
      onTake: (taken) => {
        if (obstacleToFounding !== undefined && !isNewIncarnation(taken) && !passed(E.left(obstacleToFounding))) return;
        agreement?.take(taken);
        this.#isFounding = agreement !== undefined && taken.lives.includes(life);
        this.#endSearch();
        if (durable !== undefined && !passed(durable.begin())) return;
        const marked = autoJoins && isNewIncarnation(taken) ? storage?.parts : undefined;
        if (marked !== undefined) markJoining(marked);
        // The state goes to disk first. After a crash in between, the node would otherwise vote as its old incarnation.
        if (isNewIncarnation(taken) && host.rejoin(life, origin)) watch?.members.rejoins();
        if (!isStopped()) store?.take(taken);
        if (!isStopped() && marked !== undefined) clearJoining(marked);
      },
      onBegin: (taken) => {
        if (storage !== undefined) clearInitMark(storage.parts, storage.parts.owner.cluster);
        onBegin(taken);
      },
      onRefused: isSearching ? (refusal) => this.#search?.refused(refusal) : listener.onExcluded,
      onWaiting: listener.onWaiting,
      onViolation: (violation) => this.#context.refused(violation),
    });
    this.publishUnderstudy();
    this.#participation.start();
  }

  #newAgreement({ foundsAtBaseVersion }: NodeStart<T>, life: number): FoundingAgreement | undefined {
    const { definition, cluster, environment, me } = this.#context;
    const { transport, timers, askPeriodMs, memoryLimit, control } = environment;
    const version = this.#parts.watch?.versions.proposed;
    if (version === undefined || definition.versions?.switchover === undefined || foundsAtBaseVersion === true)
      return undefined;
    this.#agreement = new FoundingAgreement({
      me,
      life,
      members: foundersOf(cluster.nodes).map(({ address }) => address),
      proposal: { version, limit: memoryLimit === undefined ? null : foundingLimit(memoryLimit, version) },
      nowMs: () => timers.nowMs(),
      freshMs: proposalPeriodsMax * askPeriodMs,
      send: (target, message) => transport.sendAside(target, message),
    });
    return control.set('founding', this.#agreement);
  }

  #listen(callback: (source: EndPoint, bytes: Uint8Array) => void): void {
    const { environment, writing } = this.#context;
    environment.control.set('participation', {
      receive: (source, bytes) => {
        writing(() => callback(source, bytes));
        return true;
      },
    });
  }

  #speakAs(standing: MembershipStatus): void {
    if (this.#context.isStopped()) return;
    const { watch } = this.#parts;
    // The transport releases the requests of waiting clients next, and the version's input must precede them.
    const version = this.founding?.version;
    if (version !== undefined) watch?.versions.adopt(version);
    if (this.#context.isStopped()) return;
    const configuration = watch?.versions.agreed ?? standing.configuration;
    watch?.enter(standing.birth);
    this.#context.environment.transport.enter({ ...standing, configuration });
    watch?.versions.start(standing.birth);
  }
}
