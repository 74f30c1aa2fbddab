/**
 * The counterexample file format: a cluster, a schedule, the resulting violation and the hash of the trace
 * (src/checks/simulator/README.md).
 */
import { createHash } from 'node:crypto';
import * as t from 'io-ts';
import { fieldError } from '../../refinement/field-error.js';
import { writtenNodeType } from '../../refinement/written-node.js';
import { parseEndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { triggeredFaults } from '../simulator/faults/triggers.js';

export const counterexampleFormat = 'ironkeel-counterexample';
/** The version of new files. Each of the versions from 2 on only added optional fields (src/FORMATS.md). */
export const counterexampleVersion = 6;
const oldestVersion = 2;

const nullable = <A>(type: t.Type<A, unknown>) => t.union([type, t.null]);

const wholeNumber = (least: number): t.Type<number> => {
  const is = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= least;
  const validate: t.Validate<unknown, number> = (value, context) =>
    is(value) ? t.success(value) : t.failure(value, context);
  return new t.Type(`a whole number from ${least}`, is, validate, t.identity);
};

const scheduledStep = t.intersection([
  t.type({
    node: t.string,
    timeMs: t.number,
    receives: t.array(t.type({ source: t.string, message: t.unknown })),
  }),
  t.partial({ life: wholeNumber(0), instant: t.type({ realMs: t.number, clocksMs: t.record(t.string, t.number) }) }),
]);

const body = t.type({
  format: t.literal(counterexampleFormat),
  version: t.number,
  system: t.string,
  /** The bug that was planted, if one was. */
  plant: nullable(t.string),
  /** The simulated run in which the violation was found. */
  run: t.intersection([
    t.type({
      seed: wholeNumber(0),
      steps: wholeNumber(0),
      simulatedMs: nullable(t.number),
      faults: t.array(t.string),
      nodes: nullable(wholeNumber(1)),
      rate: nullable(t.number),
      clients: nullable(wholeNumber(0)),
      requests: nullable(wholeNumber(0)),
    }),
    t.partial({
      tier: t.literal('light'),
      /** For a finding of the episode search: the nodes run the protocol, and the clients may send these requests. */
      episodes: t.type({
        requests: t.array(t.type({ client: t.string, seqno: t.number, asked: t.string, transmission: t.number })),
      }),
      /** For a stall that the episode search found: the steps before the faults healed, and the nodes that ran on. */
      healed: t.type({ after: wholeNumber(0), running: t.array(t.string), forMs: t.number }),
      /** New files have these two in `systemOptions`. */
      changes: t.boolean,
      handOvers: t.boolean,
      /** Only in files of earlier simulators. It has no effect. */
      settledSends: t.boolean,
      systemOptions: t.UnknownRecord,
      protocolVersion: wholeNumber(1),
      link: t.type({
        rttMs: t.number,
        mbit: t.number,
        queueMs: t.number,
        lossPercent: t.number,
        reorderPercent: t.number,
        valueBytes: wholeNumber(1),
      }),
      strengths: t.record(t.string, t.number),
      mutations: t.array(t.type({ at: wholeNumber(0), seed: wholeNumber(0) })),
      triggers: t.array(
        t.intersection([t.type({ after: t.string, fault: t.keyof(triggeredFaults) }), t.partial({ chance: t.number })]),
      ),
    }),
  ]),
  /** The constants, or null if they are regenerated from the seed. */
  cluster: nullable(
    t.intersection([
      t.type({
        nodes: t.array(writtenNodeType),
        application: nullable(t.string),
        parameters: t.record(t.string, t.number),
      }),
      t.partial({ administrators: t.array(t.string) }),
    ]),
  ),
  /**
   * The steps, including the clients' if their history is checked. Null if the whole run is the counterexample, as for
   * a liveness violation.
   */
  schedule: nullable(t.array(scheduledStep)),
  violation: t.type({
    check: t.string,
    code: t.string,
    rule: t.string,
    evidence: t.record(t.string, t.unknown),
    node: t.string,
  }),
  traceHash: t.string,
});

/** The contents of a counterexample file, without its digest. */
export type Counterexample = t.TypeOf<typeof body>;

const digestOf = (counterexample: Counterexample): string =>
  createHash('sha256').update(JSON.stringify(counterexample)).digest('hex');

/** The version of the simulator that made the file. */
export const simulatorVersionIn = ({ run }: Counterexample): number => Number(run.systemOptions?.simulatorVersion ?? 1);

/** The file's text, one step a line, so that people can read it. */
export const writeCounterexample = (file: Counterexample): string => {
  const { schedule, ...rest } = file;
  const steps =
    schedule === null ? 'null' : `[\n${schedule.map((step) => `  ${JSON.stringify(step)}`).join(',\n')}\n ]`;
  const fields = Object.entries(rest).map(([name, value]) => ` ${JSON.stringify(name)}: ${JSON.stringify(value)}`);
  const digest = digestOf(inOrder(file));
  return `{\n${[...fields, ` "schedule": ${steps}`, ` "digest": "${digest}"`].join(',\n')}\n}\n`;
};

/** Sorts the fields, so that the digest does not depend on their order. */
const inOrder = (value: unknown): Counterexample => sorted(value) as Counterexample;

const sorted = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, item]) => [key, sorted(item)]),
  );
};

/** Whether a parsed file declares the counterexample format, in any version. */
export const isCounterexample = (parsed: unknown): boolean =>
  typeof parsed === 'object' && parsed !== null && 'format' in parsed && parsed.format === counterexampleFormat;

/** Reads a file. `Left`: one sentence, without the file's name, on what is wrong with it. */
export const readCounterexample = (parsed: unknown): E.Either<string, Counterexample> => {
  if (typeof parsed !== 'object' || parsed === null || !isCounterexample(parsed))
    return E.left(`is not in the ${counterexampleFormat} format`);
  const { digest, ...rest } = parsed as Readonly<Record<string, unknown>>;
  const { version } = rest;
  if (!wholeNumber(oldestVersion).is(version) || version > counterexampleVersion)
    return E.left(
      `is a counterexample of format version ${JSON.stringify(version)}, but this release reads versions ${oldestVersion} to ${counterexampleVersion}`,
    );
  const decoded = body.decode(rest);
  if (E.isLeft(decoded)) return E.left(`is a damaged counterexample: ${fieldError(decoded.left)}`);
  if (digest !== digestOf(inOrder(rest)))
    return E.left('was changed after it was written: its digest does not match its content');
  return firstBadAddress(decoded.right) ?? decoded;
};

const firstBadAddress = ({ cluster, schedule }: Counterexample): E.Either<string, never> | undefined => {
  const addresses = [
    ...(cluster?.nodes ?? []).map((node) => node.address),
    ...(schedule ?? []).flatMap((step) => [step.node, ...step.receives.map(({ source }) => source)]),
  ];
  for (const address of addresses) {
    const parsed = parseEndPoint(address);
    if (E.isLeft(parsed)) return E.left(`is a damaged counterexample: ${parsed.left}`);
  }
  return undefined;
};
