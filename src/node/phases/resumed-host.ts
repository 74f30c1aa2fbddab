/** A node's host from its recovered state on: its monitor, its audit journal, and its understudy. */

import { Journal } from '../../host/journal/journal.js';
import type { NodeHealth } from '../../refinement/health.js';
import { type StoredMonitor, toAdopt, unstarted } from '../../refinement/monitor/history.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { AuditJournal } from '../audit-journal.js';
import { type Understudy, violationMax } from '../bootstrap/messages.js';
import { hostGuard } from '../host-guard.js';
import type { NodeContext } from './context.js';
import type { Recovering } from './recovering.js';

const noRestore = { code: 'NO_RESTORE', rule: 'host code needs a restore function to run after a restart' };

export class ResumedHost<T extends HostTypes> {
  /** The steps for the trace of a violation. */
  readonly lastSteps: Journal<T['action']>;
  readonly #context: NodeContext<T>;
  readonly #storage: Recovering<T>;
  readonly #onTakeOver: () => void;
  readonly #healthOfHost: () => NodeHealth | undefined;
  readonly #handsOver: () => boolean;
  #journal: AuditJournal<T['action']> | undefined;
  #understudy: Understudy | undefined;
  #successors: readonly EndPoint[] | undefined;
  #restartInput: T['message'] | undefined;

  constructor(context: NodeContext<T>, storage: Recovering<T>, onTakeOver: () => void) {
    const { definition, judge, listener, environment } = context;
    this.#context = context;
    this.#storage = storage;
    this.#onTakeOver = onTakeOver;
    this.lastSteps = new Journal(environment.trace.stepsMax, environment.trace.bytesMax);
    const guard = hostGuard(listener.onHostThrew);
    this.#healthOfHost = guard(() => definition.health?.host?.(judge.host), undefined);
    this.#handsOver = guard(() => definition.handOver?.(judge.host, this.#successors) === true, false);
  }

  get journal(): AuditJournal<T['action']> | undefined {
    return this.#journal;
  }

  get understudy(): Understudy | undefined {
    return this.#understudy;
  }

  /** The input that ends the leadership of the node's last process. See `earlyRequests`. */
  get restartInput(): T['message'] | undefined {
    return this.#restartInput;
  }

  /** In any phase. */
  get health(): NodeHealth | undefined {
    const { definition, judge, phase } = this.#context;
    const isRecovering = phase() === 'recovering';
    const ofHost = !isRecovering && judge.hostActs ? this.#healthOfHost() : undefined;
    const state = isRecovering ? this.#storage.recovery?.state : judge.state;
    return ofHost ?? (state === undefined ? undefined : definition.health?.state?.(state));
  }

  /** The members as the system knows them now. */
  get members(): readonly EndPoint[] {
    return this.health?.members ?? this.#context.contacts;
  }

  /** The nodes that agree on protocol versions. In a cluster with groups, these are the members of all groups. */
  get versionMembers(): readonly EndPoint[] {
    const { clusterNodes, members } = this.health ?? {};
    return clusterNodes ?? members ?? this.#context.contacts;
  }

  /** Brings the host into the recovered state. Returns whether the start goes on. */
  resume(state: T['state'] | undefined): boolean {
    const { judge, environment, passed, isStopped } = this.#context;
    const { openJournal, shortStart, codeCheck } = environment;
    const { durable: kept, recovery } = this.#storage;
    this.#startHost(state);
    if (isStopped()) return false;
    const link = judge.monitor?.link;
    const stored = kept === undefined ? shortStart?.monitor : kept.store.recoveredMonitor;
    this.#startMonitor(state, link && state === undefined ? unstarted(link, 0) : stored);
    if (state !== undefined) {
      this.#restartInput = judge.earlyRequests?.afterRestart?.(state);
      judge.monitor?.restarted();
    }
    if (codeCheck && !passed(codeCheck.admit(this.#isAloneIn(state), kept?.store.recovered.step ?? 0))) return false;
    const journal = openJournal?.(kept) ?? E.right(undefined);
    if (!passed(journal)) return false;
    this.#journal = journal.right;
    if (kept !== undefined && recovery?.isRenewed === true) this.#journal?.returned(kept.store.life);
    return true;
  }

  /** Starts the host again as the incarnation `life`. Returns whether the start goes on. */
  rejoin(life: number, origin: T['state'] | undefined): boolean {
    const { judge, environment, isStopped } = this.#context;
    const state = judge.rejoinState(life, origin);
    this.#restartInput = undefined;
    this.#startHost(state);
    if (isStopped()) return false;
    const link = judge.monitor?.link;
    // The ID comes from the runtime, so a protocol that poses as its earlier incarnation cannot deceive the monitor.
    this.#startMonitor(state, link && origin === undefined ? unstarted(link, life) : toAdopt('restored', life));
    environment.probes.onRejoin?.(state);
    this.#storage.durable?.beginIn(state);
    this.#journal?.returned(life);
    return true;
  }

  /** Asks the host code to transfer its leadership. Returns whether it leads. */
  handOver(successors?: readonly EndPoint[]): boolean {
    this.#successors = successors;
    return this.#context.judge.hostActs && this.#handsOver();
  }

  /** The only way in which the protocol replaces host code. Returns whether it could. */
  takeOver({ code, rule }: Pick<Violation, 'code' | 'rule'>, state: T['state'] | undefined): boolean {
    const { judge, environment } = this.#context;
    if (state === undefined || !judge.runProtocolFrom(state)) return false;
    this.#understudy = {
      code: code.slice(0, violationMax.code),
      rule: rule.slice(0, violationMax.rule),
      sinceMs: Math.max(0, environment.machine.read().dateMs),
    };
    this.#onTakeOver();
    return true;
  }

  #isAloneIn(state: T['state'] | undefined): boolean {
    const { definition, contacts, me } = this.#context;
    const health = state === undefined ? undefined : definition.health?.state?.(state);
    return (health?.members ?? contacts).every((member) => member === me);
  }

  #startHost(state: T['state'] | undefined): void {
    const { judge, allowsUnderstudy, listener, refused, cannotStart } = this.#context;
    const started = judge.start(state);
    if (E.isLeft(started)) {
      // A wrong initial state is always fatal: the node holds no data yet that the protocol could keep serving.
      const goesOn = state !== undefined && allowsUnderstudy && this.takeOver(started.left, state);
      refused(started.left, goesOn);
    } else if (started.right === 'no restore') {
      // Leaving out `restore` is allowed, so this is no violation and does not stop the node.
      if (this.takeOver(noRestore, state)) listener.onNoRestore?.();
      else cannotStart(noRestore.rule);
    }
  }

  #startMonitor(state: T['state'] | undefined, stored: StoredMonitor | undefined): void {
    const { judge, cluster, definition, listener, me, steps } = this.#context;
    const { durable } = this.#storage;
    const first = (): T['state'] => state ?? definition.refinement.protocol.init(judge.constants, me);
    judge.monitor?.start(first(), stored, durable?.start ?? 1, {
      onResumed: (status) => listener.onMonitored?.(status),
      onWarning: (violation) => {
        const trace = (): string | undefined => judge.traceOf(cluster, violation, this.lastSteps.window());
        listener.onMonitorWarning?.({ violation, step: steps(), goesOn: true, trace });
      },
    });
    for (const { violation, start, step } of durable?.store.replayRefusals ?? []) {
      judge.monitor?.countReplayRefusal();
      listener.onMonitorWarning?.({ violation, step, goesOn: true, trace: () => undefined }, start);
    }
  }
}
