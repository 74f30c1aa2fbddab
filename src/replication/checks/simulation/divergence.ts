/**
 * Runs in which one or two replicas compute another reply or another state, at random moments. The replicas do not
 * refine the spec then, so the cluster's model is replaced by one check: no acknowledged result is lost or changed.
 */
import type { Healed, Progress } from '../../../checks/simulator/checkers/progress.js';
import type { ClientProgram, SimulatedCluster } from '../../../checks/simulator/simulated-system.js';
import type { Random } from '../../../platform/random.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { quorumSize, type ServiceReplica } from '../../protocol/state.js';
import type { ServiceTypes } from '../../refinement/types.js';
import type { AnyApplication, CallLimits, Containment } from '../../shared/application.js';
import { applicationTime, parted, type ServiceMessage } from '../../shared/messages.js';
import { effectsVersion } from '../../shared/requests.js';
import {
  type Acknowledged,
  failedText,
  ledgerApplication,
  marksIn,
  type Outcome,
  oneHistory,
  usualOutcome,
} from './ledger.js';
import { latestMembership } from './progress.js';

type Cluster = SimulatedCluster<ServiceTypes>;

/** Members without a majority that agrees must have stayed so for this many steps, before the run expects no more. */
const stuckStepsMin = 300;

/** Machines of one kind compute alike. A run has as many kinds as hosts, and a host can change its kind. */
class Deviations {
  readonly counts: Record<string, number> = {};
  isHealed = false;
  hasDeviated = false;
  readonly #random: Random;
  readonly #kinds: number;
  readonly #chance: number;
  /** For each write, the outcomes of the kinds that deviate. */
  readonly #outcomes = new Map<string, ReadonlyMap<number, Outcome>>();
  /** For each call in the log, the kinds that cannot compute it. */
  readonly #failing = new Map<string, readonly number[]>();

  constructor(random: Random, kinds: number) {
    this.#random = random;
    this.#kinds = kinds;
    this.#chance = random.pick([0.05, 0.1, 0.3]);
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  drawKind(): number {
    return this.#random.int(0, this.#kinds - 1);
  }

  /** Mostly all kinds fail, as they do at a loop. Otherwise one does, as at a heap that is smaller than the others. */
  cannotCompute(kind: number, call: string): boolean {
    const random = this.#random;
    const draw = (): readonly number[] => {
      if (this.isHealed || !random.chance(this.#chance / 4)) return [];
      return random.chance(0.7) ? Array.from({ length: this.#kinds }, (_, i) => i) : [this.drawKind()];
    };
    const kinds = this.#failing.get(call) ?? draw();
    this.#failing.set(call, kinds);
    this.hasDeviated ||= kinds.length > 0;
    return kinds.includes(kind);
  }

  outcomeOf(kind: number, write: string): Outcome {
    const outcomes = this.#outcomes.get(write) ?? this.#draw();
    this.#outcomes.set(write, outcomes);
    return outcomes.get(kind) ?? usualOutcome;
  }

  #draw(): ReadonlyMap<number, Outcome> {
    const random = this.#random;
    if (this.isHealed || !random.chance(this.#chance)) return new Map();
    const field = random.pick(['mark', 'note'] as const);
    const all = Array.from({ length: this.#kinds }, (_, i) => i);
    if (random.chance(0.4)) return new Map(all.map((kind) => [kind, { ...usualOutcome, [field]: String(kind) }]));
    const kinds = random.chance(0.6) ? [this.drawKind()] : [this.drawKind(), this.drawKind()];
    return new Map(kinds.map((kind) => [kind, { ...usualOutcome, [field]: random.pick(['x', 'x', 'y']) }]));
  }
}

/** One host's code. It repeats what it has computed, because recovery replays the WAL. */
class Machine {
  readonly application: AnyApplication;
  #kind: number;
  /** By the log's time, and then by the number of earlier writes. After a rollback, only the time is new. */
  readonly #computed = new Map<number, Map<number, Outcome>>();
  readonly #deviations: Deviations;

  /** Without `isAlwaysFaulty`, it deviates only while results are confirmed, as they are not before an upgrade. */
  constructor(kind: number, deviations: Deviations, isAlwaysFaulty: boolean) {
    let timeMs: number | undefined;
    const ledger = ledgerApplication((write) => (timeMs === undefined ? usualOutcome : this.#outcomeAt(timeMs, write)));
    const limits: CallLimits = {
      run: (_, work) => work(),
      completes: (work) => {
        work();
        return true;
      },
      hasEndedProcess: (position, place) => deviations.cannotCompute(this.#kind, `${position} ${place}`),
    };
    this.#kind = kind;
    this.#deviations = deviations;
    this.application = {
      ...ledger,
      containment: { ...(ledger.containment as Containment), limits: () => limits },
      apply: (app, operation, nowMs) => {
        timeMs = isAlwaysFaulty || ledger.historyOf?.(app) !== undefined ? nowMs : undefined;
        const applied = ledger.apply(app, operation, nowMs);
        timeMs = undefined;
        return applied;
      },
    };
  }

  /** A new process may have other inputs, and executes again the writes after `timeMs`, which its disk has lost. */
  restarts(timeMs: number, kind: number | undefined): void {
    for (const time of this.#computed.keys()) if (time > timeMs) this.#computed.delete(time);
    this.#kind = kind ?? this.#kind;
  }

  #outcomeAt(timeMs: number, write: number): Outcome {
    const computed = this.#computed.get(timeMs) ?? new Map<number, Outcome>();
    const known = computed.get(write);
    if (known !== undefined) return known;
    const outcome = this.#deviations.outcomeOf(this.#kind, `${timeMs} ${write}`);
    if (outcome.mark !== usualOutcome.mark) this.#deviations.count('replica computes another state');
    if (outcome.note !== usualOutcome.note) this.#deviations.count('replica computes another reply');
    this.#deviations.hasDeviated ||= outcome !== usualOutcome;
    this.#computed.set(timeMs, computed.set(write, outcome));
    return outcome;
  }
}

const textsIn = (value: Uint8Array): readonly string[] =>
  parted(value).map((part) => {
    const reply: unknown = JSON.parse(Buffer.from(part).toString());
    return typeof reply === 'string' ? reply : failedText;
  });

const keyOf = ({ source, message }: Packet<ServiceMessage>): string =>
  message.tag === 'reply' ? `${source} ${message.session} ${message.seqno} ${message.time}` : '';

/** What the clients received, and what the replicas had stored when they replied. */
class Replies {
  readonly #received: Packet<ServiceMessage>[] = [];
  readonly #stored = new Map<string, Set<string>>();
  readonly #forged: Acknowledged[] = [];

  observed(client: ClientProgram<ServiceMessage>): ClientProgram<ServiceMessage> {
    return {
      ...(client.bind && { bind: client.bind }),
      start: (io) => client.start(io),
      receive: (packet) => {
        if (packet.message.tag === 'reply' || packet.message.tag === 'answer') this.#received.push(packet);
        client.receive(packet);
      },
    };
  }

  stepped({ sends, after }: Transition<ServiceTypes>): void {
    for (const key of sends.map(keyOf))
      if (key !== '')
        this.#stored.set(key, (this.#stored.get(key) ?? new Set()).add(marksIn(after.executor.machine.app)));
  }

  /** Adds two replies that no history has. */
  spoil(): void {
    this.#forged.push(...['!', '?'].map((text) => ({ request: undefined, text, mark: undefined })));
  }

  get acknowledged(): readonly Acknowledged[] {
    return this.#received.flatMap((packet) => this.#in(packet)).concat(this.#forged);
  }

  #in(packet: Packet<ServiceMessage>): readonly Acknowledged[] {
    const m = packet.message;
    if (m.tag !== 'reply' && m.tag !== 'answer') return [];
    const [marks, ...others] = this.#stored.get(keyOf(packet)) ?? [];
    return textsIn(m.value ?? new Uint8Array()).map((text, i) => ({
      request: m.tag === 'reply' ? `${m.session}.${m.seqno}.${i}` : undefined,
      text,
      mark: others.length === 0 ? marks?.[text.indexOf('|')] : undefined,
    }));
  }
}

const digestOf = ({ constants, executor }: ServiceReplica): number | undefined =>
  constants.configuration.app.historyOf?.(executor.machine.app)?.digest;

/** A difference may precede the switch of versions, or a change of members, after which it takes an operator. */
const canRollBack = ({ executor: { trail, machine } }: ServiceReplica): boolean =>
  trail !== undefined && trail.decided > 0 && trail.decided + 1 >= machine.membership.since;

/** Each host's digest when it last had executed a number of batches. */
type Histories = ReadonlyMap<EndPoint, Map<number, number | undefined>>;

/**
 * Whether the running voters are too few, or no majority has one state and one of them is disputed. A member that is
 * ahead or has gone down disputes it too. If all members run and can fail a position, they must end any dispute.
 */
const lacksMajority = (histories: Histories, { running, stateOf }: Healed<ServiceReplica>): boolean => {
  const hosts = [...histories.keys()];
  const { members } = latestMembership(hosts, stateOf);
  const all = hosts.filter((host) =>
    members.some(({ address, life }) => address === host && stateOf(host).life === life),
  );
  const voters = all.filter((host) => running.includes(host));
  const quorum = quorumSize(members.length);
  if (voters.length === members.length && voters.every((host) => canRollBack(stateOf(host)))) return false;
  const digests = voters.map((host) => digestOf(stateOf(host)));
  const isShared = (digest: number | undefined): boolean => digests.filter((one) => one === digest).length >= quorum;
  const differ = (behind: EndPoint, ahead: EndPoint): boolean => {
    const { opsComplete } = stateOf(behind).executor;
    const lead = stateOf(ahead).executor.opsComplete - opsComplete;
    const digest = lead === 0 ? digestOf(stateOf(ahead)) : histories.get(ahead)?.get(opsComplete);
    return (lead === 0 || (lead > 0 && digest !== undefined)) && digest !== digestOf(stateOf(behind));
  };
  const isDisputed = (voter: EndPoint): boolean => all.some((other) => differ(voter, other) || differ(other, voter));
  return voters.length < quorum || (!digests.some(isShared) && voters.some(isDisputed));
};

const countVerdicts = ({ before, step, after }: Transition<ServiceTypes>, deviations: Deviations): void => {
  const was = before.executor.trail;
  const is = after.executor.trail;
  if (step.tag === 'execute' && 'witness' in step) deviations.count('replica skips a call');
  if (is === undefined) return;
  if (is.rolledBackAt > (was?.rolledBackAt ?? 0)) deviations.count('replica rolls back');
  if (is.abstentions.length > (was?.abstentions.length ?? 0)) deviations.count('replica abstains');
};

/** `cluster`, whose application must be a `ledgerApplication`, on machines that deviate. */
export const withDivergence = (cluster: Cluster, random: Random): Cluster => {
  const { constants, hosts, tally } = cluster;
  const isUnconfirmed = Reflect.get(constants.parameters, 'confirmResults') === 0;
  const deviations = new Deviations(random.fork(), hosts.length);
  const machines = new Map(hosts.map((host, kind) => [host, new Machine(kind, deviations, isUnconfirmed)]));
  const replies = new Replies();
  const histories: Histories = new Map(hosts.map((host) => [host, new Map()]));
  const { history: _, ...unrecorded } = cluster;
  let running: EndPoint[] = [];
  let stuckSteps = 0;
  return {
    ...unrecorded,
    clients: cluster.clients.map((client) => replies.observed(client)),
    // Later versions log effects, so replicas compute nothing.
    holdVersion: effectsVersion - 1,
    constantsOf: (host) => ({ ...constants, app: machines.get(host)?.application ?? constants.app }),
    onProcess: (process) => {
      cluster.onProcess?.(process);
      const timeMs = applicationTime(process.state().executor.machine);
      machines.get(process.host)?.restarts(timeMs, random.chance(0.3) ? deviations.drawKind() : undefined);
    },
    mayDiffer: (host) => {
      deviations.count('outvoted replica stops');
      if (running.includes(host)) running.splice(running.indexOf(host), 1);
      return deviations.hasDeviated;
    },
    progress: ({ running: atHeal, stateOf }) => {
      deviations.isHealed = true;
      running = [...atHeal];
      return cluster.progress?.({ running, stateOf }) as Progress;
    },
    isStuck: (healed) => {
      if (stuckSteps >= stuckStepsMin) return true;
      stuckSteps = lacksMajority(histories, healed) ? stuckSteps + 1 : 0;
      if (stuckSteps === stuckStepsMin) deviations.count('no majority agrees');
      return stuckSteps >= stuckStepsMin;
    },
    tally: {
      observe: (transition, isPartitioned) => {
        tally?.observe(transition, isPartitioned);
        replies.stepped(transition);
        const { after } = transition;
        countVerdicts(transition, deviations);
        if (after.executor.trail?.rolledBackAt === after.executor.opsComplete)
          histories.get(after.constants.me)?.clear();
        histories.get(after.constants.me)?.set(after.executor.opsComplete, digestOf(after));
      },
      counts: () => ({ ...tally?.counts(), ...deviations.counts, 'acknowledged result': replies.acknowledged.length }),
    },
    judgeTiming: () => oneHistory(replies.acknowledged),
    selfTests: { 'two replies that no history has': () => replies.spoil() },
  };
};
