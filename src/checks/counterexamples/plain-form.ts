/** Converts the parts of a counterexample to and from their form in the file. */
import type { Codec } from '../../network/codec/codec.js';
import { type ClusterDescription, writtenNode } from '../../refinement/definition.js';
import { fromPlain, toPlain } from '../../refinement/values/index.js';
import { baseVersion } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type AnyFaultName, allFaultNames, selectedFaults, selectFaults } from '../simulator/faults/faults.js';
import type { Found, RunOptions } from '../simulator/run-result.js';
import { currentSimulatorVersion } from '../simulator/simulator-version.js';
import { type SystemOptions, systemOptionsOf } from '../simulator/system-options.js';
import { type Counterexample, counterexampleFormat, counterexampleVersion } from './counterexample.js';
import type { Received, Schedule, ScheduledStep } from './schedule.js';
import type { FoundInSchedule } from './scheduled-run.js';

/** The head of a file. `protocolVersion` is the highest that the run can reach. */
export const headOf = (
  system: string,
  run: RunOptions,
  plant: string | undefined,
  protocolVersion: number = baseVersion,
): Pick<Counterexample, 'format' | 'version' | 'system' | 'plant' | 'run'> => {
  const { seed, steps, simulatedMs = null, nodes = null, rate = null, clients = null, requests = null } = run;
  const others = { ...systemOptionsOf(run), simulatorVersion: currentSimulatorVersion };
  // Round-trip the options through JSON, so that the digest covers the same values that a reader will parse.
  const added = {
    ...(run.tier === 'light' && { tier: run.tier }),
    systemOptions: JSON.parse(JSON.stringify(others)) as Record<string, unknown>,
    ...(protocolVersion > baseVersion && { protocolVersion }),
    ...(run.strengths && { strengths: { ...run.strengths } }),
    ...(run.triggers && { triggers: [...run.triggers] }),
    ...(run.link && { link: run.link }),
    ...(run.mutations?.length ? { mutations: [...run.mutations] } : {}),
  };
  return {
    format: counterexampleFormat,
    version: counterexampleVersion,
    system,
    plant: plant ?? null,
    run: {
      seed,
      steps,
      simulatedMs,
      faults: [...selectedFaults(run)],
      nodes,
      rate,
      clients,
      requests,
      ...added,
    },
  };
};

/** The constants; null for a system that does not describe them. */
export const clusterOf = (described: ClusterDescription | undefined): Counterexample['cluster'] =>
  described === undefined
    ? null
    : {
        nodes: described.nodes.map(writtenNode),
        application: described.application ?? null,
        ...(described.administrators === undefined ? {} : { administrators: [...described.administrators] }),
        parameters: { ...described.parameters },
      };

/** Omits the stack, which contains machine-specific paths. */
export const violationOf = ({
  check,
  code,
  rule,
  evidence,
  node,
}: FoundInSchedule | Found): Counterexample['violation'] => {
  const { stack: _, ...rest } = evidence;
  const plain = JSON.parse(
    JSON.stringify(rest, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value)),
  ) as Record<string, unknown>;
  return { check, code, rule, evidence: plain, node };
};

type PlainStep = NonNullable<Counterexample['schedule']>[number];

/** Serializes a schedule with decoded messages. Origins are omitted: an executed schedule has the exact packets. */
export const plainSchedule = <M>(schedule: Schedule, codec: Codec<M>): PlainStep[] =>
  schedule.map(({ node, timeMs, receives, life, instant }) => ({
    node,
    timeMs,
    ...(life !== undefined && { life }),
    ...(instant && { instant }),
    receives: receives.map(({ source, bytes }) => {
      const message = codec.decode(bytes);
      return { source, message: E.isRight(message) ? toPlain(message.right) : null };
    }),
  }));

/** The inverse of `plainSchedule`. `Left` if a message does not fit `codec`. */
export const readSchedule = <M>(steps: readonly PlainStep[], codec: Codec<M>): E.Either<string, Schedule> => {
  const schedule: ScheduledStep[] = [];
  for (const [id, { node, timeMs, receives, life, instant }] of steps.entries()) {
    const received: Received[] = [];
    for (const { source, message } of receives) {
      const bytes = encoded(message, codec);
      if (E.isLeft(bytes)) return E.left(`step ${id + 1} receives ${bytes.left}`);
      received.push({ source: source as EndPoint, bytes: bytes.right });
    }
    schedule.push({
      id,
      node: node as EndPoint,
      timeMs,
      receives: received,
      ...(life !== undefined && { life }),
      ...(instant && { instant }),
    });
  }
  return E.right(schedule);
};

const encoded = <M>(message: unknown, codec: Codec<M>): E.Either<string, Uint8Array> => {
  const value = fromPlain(message);
  if (E.isLeft(value)) return E.left(`a value that cannot be read: ${value.left}`);
  try {
    return E.right(codec.encode(value.right as M));
  } catch {
    return E.left('a value that is not a message of this system');
  }
};

/** Restores a run's options. `Left` if it names an unknown fault. */
export const runOptionsOf = (run: Counterexample['run']): E.Either<string, RunOptions> => {
  const known = (name: string): name is AnyFaultName => (allFaultNames as readonly string[]).includes(name);
  const unknown = [...run.faults, ...Object.keys(run.strengths ?? {})].find((name) => !known(name));
  if (unknown !== undefined) return E.left(`the run uses the unknown fault ${JSON.stringify(unknown)}`);
  const { seed, steps, simulatedMs, nodes, rate, clients, requests, changes, handOvers } = run;
  const { simulatorVersion: _, workloadVersion: __, ...declared } = run.systemOptions ?? {};
  return E.right({
    seed,
    steps,
    simulatedMs: simulatedMs ?? undefined,
    ...selectFaults(run.faults.filter(known)),
    nodes: nodes ?? undefined,
    rate: rate ?? undefined,
    clients: clients ?? undefined,
    requests: requests ?? undefined,
    ...(run.tier && { tier: run.tier }),
    ...(run.strengths && { strengths: run.strengths }),
    ...(run.triggers && { triggers: run.triggers }),
    ...(run.link && { link: run.link }),
    ...(run.mutations && { mutations: run.mutations }),
    // A later release of the system may have a higher version, which the recorded run did not switch to.
    holdVersion: run.protocolVersion ?? baseVersion,
    // Whatever was parsed from a file is a JSON value.
    systemOptions: { changes, handOvers, ...(declared as SystemOptions) },
  });
};
