/** Services, state machines and handlers in one form, on which sample requests can run. */

import { askedOf, wordsOf } from '../../../client/request-words.js';
import { changeDigest } from '../../../node/storage/change-digest.js';
import type { Random } from '../../../platform/random.js';
import { ImpureStep } from '../../../protocol/purity/pure.js';
import type { CodeInstance, UserCode, UserMachine } from '../../../refinement/user-code.js';
import { copied } from '../../../refinement/values/index.js';
import { isRefusal, isService } from '../../../services/api.js';
import { ArgumentSource } from '../../../services/arguments.js';
import { tagOf } from '../../../services/clients.js';
import { recordingContext, type TimerChange } from '../../../services/context.js';
import {
  type Definition,
  definitionOf,
  dismissPromise,
  type Executed,
  execute,
  versionsOf,
} from '../../../services/definition.js';
import { fromJson, isFailure } from '../../../services/language.js';
import type { Around } from '../../../services/modules/late-require.js';
import type { Shape } from '../../../services/shape.js';

/** One sequence of requests, from the initial state. `send` throws if the code fails. */
export interface Run {
  readonly initial: unknown;
  send(line: string): { readonly reply: unknown; readonly digest: number };
}

/** One version of a user's code. */
export interface Subject {
  readonly version: number;
  /** The names of its requests. Without a service, each example is its own name. */
  readonly names: readonly string[];
  /** Whether it has no other requests than `names`. */
  readonly isDeclared: boolean;
  /** Set if its code needs other global variables than the process's. */
  readonly around?: Around;
  /** Whether a sample leaves the state alone. */
  isRead?(line: string): boolean;
  /** Whether such samples may have other results than the known ones. */
  readonly ignoresReads?: boolean;
  nameOf(line: string): string;
  /** Returns the generator of one sequence. It gets the previous reply, to reuse the IDs in it. */
  generator(random: Random): (name: string, lastReply: unknown) => string;
  /** With `isStrict`, a request also fails if a node would stop at it. */
  start(isStrict: boolean): Run;
}

type Requests = Pick<Subject, 'names' | 'isDeclared' | 'isRead' | 'nameOf' | 'generator'>;

/** The log's time between two samples. */
const intervalMs = 1500;

/** Simulated clients use tiny values, on which rounding, limits and the cleaning of text have no effect. */
const varied = (random: Random, shape: Shape, value: unknown): unknown => {
  if (shape.kind === 'text') return random.pick([' Ann B. ', 'A', '', 'é/0:x'.repeat(20)]).slice(0, shape.lengthMax);
  if (shape.kind !== 'int') return value;
  return Math.min(shape.max, Math.max(shape.min, 0) + random.int(0, 10 ** random.int(1, 4)));
};

const generated = (service: Definition): Requests => ({
  names: [...service.requests.keys()],
  isDeclared: true,
  isRead: (line) => service.requests.get(tagOf(line))?.isRead === true,
  nameOf: tagOf,
  generator: (random) => {
    const source = new ArgumentSource(service, random, true);
    const variety = random.pick([0, 0.2, 0.5]);
    return (tag, lastReply) => {
      if (!isRefusal(lastReply)) source.remember(lastReply);
      const request = { ...source.draw(random, tag, random.chance(0.5)) };
      for (const [name, { shape }] of service.requests.get(tag)?.args ?? [])
        if (random.chance(variety)) request[name] = varied(random, shape, request[name]);
      return service.language.lineOf(request);
    };
  },
});

const listed = (lines: readonly string[]): Requests => ({
  names: [...new Set(lines)],
  isDeclared: false,
  nameOf: (line) => line,
  generator: () => (line) => line,
});

const machineInstance = (machine: UserMachine, encoding: BufferEncoding): CodeInstance => {
  let [state, timeMs] = [copied(machine.initial), 0];
  return {
    state: () => state,
    send: (line) => {
      timeMs += intervalMs;
      const applied = machine.apply(state, new Uint8Array(Buffer.from(line, encoding)), timeMs);
      state = applied.state;
      return applied.reply;
    },
  };
};

const outcome = (reply: unknown, effects: unknown): ReturnType<Run['send']> => {
  if (isFailure(reply)) throw new Error(reply.error);
  return { reply, digest: changeDigest(undefined, [reply, effects]) };
};

const instanceRun = (instance: CodeInstance, decode = (reply: unknown): unknown => reply): Run => ({
  initial: instance.state(),
  send: (line) => {
    const before = instance.state();
    return outcome(decode(instance.send(line)), changeDigest(before, instance.state()));
  },
});

/** A sample with this name lists requests of the previous version, and continues from the migration of their result. */
export const migration = '(migrate)';

const migrated = (service: Definition, previous: Definition, line: string, nowMs: number): Executed => {
  const old = wordsOf(line)
    .slice(1)
    .reduce(
      (state, one) => execute(previous, state, previous.language.parse(one), { nowMs }).state,
      copied(previous.init),
    );
  const timerChanges: TimerChange[] = [];
  const state = service.migrate ? service.migrate(old, recordingContext(service, nowMs, timerChanges)) : old;
  if (dismissPromise(state)) throw new Error('migrate returned a promise');
  return { state, reply: null, timerChanges };
};

const serviceRun = (service: Definition, checked: CodeInstance | undefined): Run => {
  let [state, nowMs] = [copied(service.init), 0];
  return {
    initial: state,
    send: (line) => {
      nowMs += intervalMs;
      const executed =
        service.previous && tagOf(line) === migration
          ? migrated(service, service.previous, line, nowMs)
          : execute(service, state, service.language.parse(line), { nowMs });
      const timers = (executed.timerChanges ?? []).map(({ key, timer }) => [key, timer?.afterMs, timer?.request]);
      const result = outcome(executed.reply, [changeDigest(state, executed.state), timers]);
      state = executed.state;
      try {
        checked?.send(line);
      } catch (error) {
        if (error instanceof ImpureStep) throw error;
      }
      return result;
    },
  };
};

/** One version of a service. `machine` executes its oldest version, with the checks of a node. */
const serviceSubject = (service: Definition, machine?: UserMachine): Subject => {
  const own = { ...generated(service), version: service.version };
  if (service.previous === undefined)
    return {
      ...own,
      start: (isStrict) => serviceRun(service, isStrict ? machine && machineInstance(machine, 'utf8') : undefined),
    };
  const earlier = generated(service.previous);
  return {
    ...own,
    names: [...own.names, migration],
    generator: (random) => {
      const [lineFor, earlierLineFor] = [own.generator(random), earlier.generator(random)];
      const history = (): string[] => Array.from({ length: 8 }, () => earlierLineFor(random.pick(earlier.names), null));
      return (name, lastReply) => (name === migration ? askedOf([name, ...history()]) : lineFor(name, lastReply));
    },
    start: () => serviceRun(service, undefined),
  };
};

/** The service that the code declares, if any. */
export const serviceIn = <C>(code: UserCode<C, never, never>, constants: C): Definition | undefined => {
  const api = code.api ?? code.machineOf?.(constants)?.api;
  return isService(api) ? definitionOf(api) : undefined;
};

/** The versions of the code, oldest first. */
export const subjectsOf = <C>(code: UserCode<C, never, never>, constants: C): readonly Subject[] => {
  const [service, machine, { instanceOf }] = [serviceIn(code, constants), code.machineOf?.(constants), code];
  if (instanceOf !== undefined) {
    const start = (): Run => instanceRun(instanceOf(constants), service && ((json) => fromJson(String(json))));
    return [{ ...(service ? generated(service) : listed(code.asks ?? [])), version: 1, start }];
  }
  if (machine === undefined) return [];
  if (service === undefined) {
    const lines = (machine.requests ?? []).map((request) => Buffer.from(request).toString('latin1'));
    return [{ ...listed(lines), version: 1, start: () => instanceRun(machineInstance(machine, 'latin1')) }];
  }
  return versionsOf(service).map((one) => serviceSubject(one, machine));
};
