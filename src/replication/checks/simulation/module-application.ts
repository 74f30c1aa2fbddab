/**
 * Simulates a user's application. The application itself is the model for linearizability, and a second instance checks
 * that it is deterministic.
 */

import {
  type Call,
  type CallModel,
  type HistoryRecorder,
  type HistoryVerdict,
  judgeRecordedBy,
  type Result,
  type RunJudgement,
} from '../../../checks/linearizability/index.js';
import { definitionAt } from '../../../operations/builds/service-code.js';
import { Random } from '../../../platform/random.js';
import { underOtherClock } from '../../../refinement/host/other-clock.js';
import { equalValues, showValue, toPlain } from '../../../refinement/values/index.js';
import { type AnyService, isService } from '../../../services/api.js';
import { type Definition, definitionOf, execute, versionsOf } from '../../../services/definition.js';
import { fromJson } from '../../../services/language.js';
import { loggedLine, requestOf } from '../../../services/logged-request.js';
import { Readings, readersOf, seededService } from '../../../services/readings.js';
import { stepClaimsOf, stepViolation } from '../../../services/step-claims.js';
import { assertExercised, trialOf, violationUnder } from '../../../services/trial.js';
import { RequestSource } from '../../../services/workload.js';
import type { Violation } from '../../../spec/check.js';
import { E, O } from '../../../spec/prelude.js';
import { BrokenRule } from '../../../spec/stop-node.js';
import { applicationApart } from '../../applications.js';
import { serviceApplication } from '../../effects/application.js';
import type { BytesApplication } from '../../effects/bytes-application.js';
import { isStore } from '../../effects/store.js';
import { type ReexecutedService, serviceOf } from '../../service/application.js';
import { isManaged, ownStateOf } from '../../service/state.js';
import type { AnyApplication } from '../../shared/application.js';
import { BrokenContract } from '../../shared/contract.js';

/** Decodes bytes as latin1, which is lossless and keeps ASCII text readable. */
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

interface RequestCall extends Call {
  readonly op: 'request';
  readonly args: readonly [string];
}

/** Numbers the states and memoizes their transitions, because the search repeats them often. */
class States {
  readonly #app: AnyApplication;
  readonly #numbers = new Map<string, number>();
  readonly #states: unknown[] = [];
  readonly #led: Map<string, readonly [state: number, reply: string]>[] = [];

  constructor(app: AnyApplication) {
    this.#app = app;
  }

  numberOf(state: unknown): number {
    const text = JSON.stringify(toPlain(state));
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.#states.length);
    this.#led.push(new Map());
    return this.#states.push(state) - 1;
  }

  apply(from: number, request: string): readonly [state: number, reply: string] {
    const known = this.#led[from]?.get(request);
    if (known !== undefined) return known;
    const { state, reply } = this.#app.apply(this.#states[from], Buffer.from(request, 'latin1'), 0);
    const led = [this.numberOf(state), textOf(reply)] as const;
    this.#led[from]?.set(request, led);
    return led;
  }

  describe(state: number): string {
    return showValue(this.#states[state]);
  }
}

const modelOf = (app: AnyApplication): CallModel<number, RequestCall, Result> => {
  const states = new States(app);
  return {
    name: app.name,
    init: states.numberOf(app.initial),
    step: (before, { args: [request] }, output) => {
      const [after, reply] = states.apply(before, request);
      return output === undefined || output === reply ? O.some(after) : O.none;
    },
    stateKey: (state) => state,
    operationKey: ({ args: [request] }) => request,
    describe: ({ args: [request] }, output) => `"${request}" -> ${output === undefined ? '?' : JSON.stringify(output)}`,
    describeState: (state) => states.describe(state),
    read: (call, output) => E.right({ op: call as RequestCall, output }),
  };
};

/** Whether replies depend on the log's time or on a switch of versions, which only the replicas know. */
export const dependsOnLog = (app: AnyApplication): boolean =>
  app.takesTime === true || serviceOf(app)?.previous !== undefined;

/** Records the history of a user's application. One that `dependsOnLog` has none, and the spec checks its replies. */
export const moduleRecording = (app: AnyApplication) => {
  const model = modelOf(app);
  return {
    judge: (recorder: HistoryRecorder<Call, Result>, judgement: RunJudgement): HistoryVerdict =>
      judgeRecordedBy(model, recorder, judgement),
    calls: (request: Uint8Array): readonly Call[] =>
      dependsOnLog(app) ? [] : [{ op: 'request', args: [textOf(request)] }],
    results: (_: Uint8Array, reply: Uint8Array): readonly Result[] => (dependsOnLog(app) ? [] : [textOf(reply)]),
    // A real reply is never null, so the checker must reject this history.
    spoil: (recorder: HistoryRecorder<Call, Result>): void => {
      recorder.returned(recorder.call('canary', { op: 'request', args: ['canary'] }), null);
    },
  };
};

/**
 * Runs two instances of an application, and throws `BrokenContract` if their results differ. A difference shows that
 * they depend on something other than their arguments.
 */
const asOne = (ours: AnyApplication, theirs: AnyApplication): AnyApplication => ({
  ...ours,
  apply: (state, request, timeMs) => {
    const applied = ours.apply(state, request, timeMs);
    const isSame = (): boolean =>
      equalValues(
        applied,
        underOtherClock(() => theirs.apply(state, request, timeMs)),
      );
    // Call the second instance twice. Otherwise hidden state, such as a counter, would advance equally in both.
    if (isSame() && isSame()) return applied;
    throw new BrokenContract(
      `its reply to "${Buffer.from(request).toString('latin1')}" depends on something other than its arguments, such as a clock, a random number or a variable`,
    );
  },
});

const linesOfOldClients = (version: Definition): readonly string[] =>
  Array.from({ length: 20 }, (_, seed) => new Random(seed + 1)).flatMap((random) => {
    const source = new RequestSource(version, random);
    return Array.from({ length: 30 }, () => loggedLine(version, source.next(random)));
  });

/** Executes the request again, because the application's reply may be a refusal by the quota, which no claim knows. */
const claimViolation = (service: Definition, state: unknown, bytes: Uint8Array, nowMs = 0): Violation | undefined => {
  const request = stepClaimsOf(service).length > 0 ? requestOf(service, bytes) : undefined;
  if (request === undefined || E.isLeft(request)) return undefined;
  const before = ownStateOf(state);
  return stepViolation(service, before, request.right, execute(service, before, request.right, { nowMs }));
};

const seededServices = new WeakMap<AnyApplication, Definition>();

/** The service of an application that `simulatedApplication` has made, with seeded readings. */
export const seededServiceOf = (application: AnyApplication): Definition | undefined => seededServices.get(application);

/**
 * Adds the generated requests of a service. Under the protocol versions in which every replica runs it, a broken
 * invariant or an internal error stops the run at that step.
 */
export const simulatedService = (
  api: AnyService,
  loaded: ReexecutedService = serviceApplication(api),
): AnyApplication => {
  const { configured } = loaded.serviceCode();
  const service = seededService(definitionOf(api));
  assertExercised(service);
  const { verdict, sequences } = trialOf(service);
  const application = serviceApplication(api, { ...configured, latest: service });
  const simulated: AnyApplication = {
    ...application,
    requests: [
      ...sequences.flat().map((request) => loggedLine(service, request)),
      ...versionsOf(service).slice(0, -1).flatMap(linesOfOldClients),
    ],
    apply: (state, request, timeMs) => {
      if (isStore(state)) return application.apply(state, request, timeMs);
      const applied = new Readings(0, timeMs).call(() => application.apply(state, request, timeMs));
      const executed = { state: ownStateOf(applied.state), reply: fromJson(Buffer.from(applied.reply).toString()) };
      const active = definitionAt(service, isManaged(state) ? state.version : versionsOf(service)[0].version);
      const violation = E.isLeft(verdict)
        ? verdict.left
        : (violationUnder(service, active, executed) ??
          (active === service
            ? new Readings(0, timeMs).call(() => claimViolation(service, state, request, timeMs))
            : undefined));
      // All these calls get the same random values, so their IDs collide.
      if (violation === undefined || hasReaders(service)) return applied;
      throw new BrokenRule(violation);
    },
  };
  seededServices.set(simulated, service);
  return simulated;
};

const hasReaders = (service: Definition): boolean => versionsOf(service).some((one) => readersOf(one)?.size !== 0);

const reexecutedIn = (app: AnyApplication): AnyApplication => (app as Partial<BytesApplication>).reexecuted ?? app;

/** Loads two instances of the module at `place`, which must agree. Returns `Left` with the reason on failure. */
export const simulatedApplication = async (place: string): Promise<E.Either<string, AnyApplication>> => {
  const one = await applicationApart(place, 'host');
  if (E.isLeft(one)) return one;
  const { api } = one.right as { readonly api?: unknown };
  if (isService(api)) return E.right(simulatedService(api, one.right as ReexecutedService));
  // Unlike a judge's instance, this one keeps its own initial state.
  const other = await applicationApart(place, 'second');
  if (E.isLeft(other)) return other;
  if ((one.right.requests ?? []).length > 0) return E.right(asOne(reexecutedIn(one.right), reexecutedIn(other.right)));
  return E.left(
    `${place} cannot be simulated: list the requests that clients may send, as in "requests: ['deposit ann 10', 'balance ann']"`,
  );
};
