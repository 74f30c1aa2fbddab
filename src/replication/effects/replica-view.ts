/** One state of a replica as the evaluator reads it, from the protocol or from the host. */
import type { LoggedFacts, ServicePorts, ServiceView, StartedService } from '../../refinement/service-control.js';
import type { ActiveService } from '../../services/link.js';
import { doneOf } from '../protocol/sessions.js';
import type { ServiceReplica } from '../protocol/state.js';
import type { AnyApplication } from '../shared/application.js';
import type { ServiceParameters } from '../shared/configuration.js';
import { applicationTime, type ServiceMessage, type SessionRecord } from '../shared/messages.js';
import type { ServiceRunner } from './service-runner.js';

type LiveSession = Pick<SessionRecord, 'token' | 'floor' | 'high' | 'ordered'>;

/** The hooks through which a node runs a service. */
export interface ServiceHooks {
  problemIn(app: unknown): string | undefined;
  loggedCodeIn(app: unknown): LoggedFacts | undefined;
  /** `undefined` under an earlier protocol version, and without the service's module. */
  readonly activeService?: (app: unknown) => ActiveService | undefined;
  /** A simulated node brings its own `runner`. */
  startService(
    ports: ServicePorts<ServiceMessage>,
    replica: () => ReplicaView,
    runner?: ServiceRunner,
  ): StartedService<ServiceMessage>;
}

type ServiceApplication = AnyApplication & ServiceHooks;

const isService = (application: AnyApplication): application is ServiceApplication => 'startService' in application;

export abstract class ReplicaView implements ServiceView<ServiceMessage> {
  abstract readonly application: ServiceApplication;
  abstract readonly app: unknown;
  abstract readonly parameters: ServiceParameters;
  /** The log's time and the application's, after the last batch. */
  abstract readonly logMs: number;
  abstract readonly applicationMs: number;
  /** Whether no request has executed. */
  abstract readonly isUnused: boolean;
  abstract session(id: number): LiveSession | undefined;
  abstract isDone(session: number, seqno: number): boolean;

  problem(): string | undefined {
    return this.application.problemIn(this.app);
  }

  loggedCode(): LoggedFacts | undefined {
    return this.application.loggedCodeIn(this.app);
  }

  start(ports: ServicePorts<ServiceMessage>, current: () => this): StartedService<ServiceMessage> {
    return this.application.startService(ports, current);
  }
}

class ProtocolView extends ReplicaView {
  readonly application: ServiceApplication;
  readonly app: unknown;
  readonly parameters: ServiceParameters;
  readonly logMs: number;
  readonly applicationMs: number;
  readonly isUnused: boolean;
  readonly #sessions: ServiceReplica['executor']['machine']['sessions'];

  constructor(application: ServiceApplication, { constants, executor: { machine } }: ServiceReplica) {
    super();
    this.application = application;
    this.app = machine.app;
    this.parameters = constants.configuration.parameters;
    this.logMs = machine.time;
    this.applicationMs = applicationTime(machine);
    this.isUnused = machine.sessions.uses === machine.sessions.nextSession;
    this.#sessions = machine.sessions;
  }

  session(id: number): LiveSession | undefined {
    return this.#sessions.live.get(id);
  }

  isDone(session: number, seqno: number): boolean {
    return doneOf(this.#sessions, session, seqno, this.parameters.sessionWindow) !== undefined;
  }
}

/**
 * The fields of the host's `Executor` that this file reads. They are repeated, because it must not import host code.
 */
export interface HostExecutor {
  readonly application: AnyApplication;
  readonly parameters: ServiceParameters;
  readonly app: unknown;
  readonly time: number;
  readonly applicationTime: number;
  readonly sessions: {
    readonly uses: number;
    readonly nextId: number;
    readonly live: ReadonlyMap<number, LiveSession>;
    outcomeOf(session: number, seqno: number): unknown;
  };
}

/** Valid until the host's next step. */
class HostView extends ReplicaView {
  readonly application: ServiceApplication;
  readonly app: unknown;
  readonly parameters: ServiceParameters;
  readonly logMs: number;
  readonly applicationMs: number;
  readonly isUnused: boolean;
  readonly #sessions: HostExecutor['sessions'];

  constructor(application: ServiceApplication, executor: HostExecutor) {
    super();
    this.application = application;
    this.app = executor.app;
    this.parameters = executor.parameters;
    this.logMs = executor.time;
    this.applicationMs = executor.applicationTime;
    this.isUnused = executor.sessions.uses === executor.sessions.nextId;
    this.#sessions = executor.sessions;
  }

  session(id: number): LiveSession | undefined {
    return this.#sessions.live.get(id);
  }

  isDone(session: number, seqno: number): boolean {
    return this.#sessions.outcomeOf(session, seqno) !== undefined;
  }
}

/** `undefined` unless the replica's application is a service. */
export const viewOfState = (state: ServiceReplica): ReplicaView | undefined => {
  const { app } = state.constants.configuration;
  return isService(app) ? new ProtocolView(app, state) : undefined;
};

/** Like `viewOfState`, for a node whose refinement check is off. */
export const viewOfHost = (executor: HostExecutor): ReplicaView | undefined =>
  isService(executor.application) ? new HostView(executor.application, executor) : undefined;
