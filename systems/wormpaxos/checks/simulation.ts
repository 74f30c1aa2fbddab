/** The clusters that the simulator generates, and what a campaign must reach. */

import { type Random, systemOptionsOf } from '../../../src/checks/index.js';
import type { Transition } from '../../../src/refinement/index.js';
import {
  drawServiceParameters,
  type SimulatedEngine,
  serviceGoals,
  serviceReached,
  serviceSimulation,
} from '../../../src/replication/checks/index.js';
import { positionAt } from '../invariants.js';
import {
  deadlinesVersion,
  defaultParameters,
  exactTtlVersion,
  firstSchema,
  type Parameters,
  policies,
  rotates,
} from '../shared.js';
import type { PaxosTypes } from '../types.js';
import { withDeadlines } from './deadlines.js';

/** `proposedIn` sees no parameters, so every run has segments of this length. */
const segmentBatches = 4;

const drawParameters = (random: Random): Parameters => {
  const heartbeatPeriodMs = random.int(20, 60);
  return {
    ...drawServiceParameters(random),
    leadership: random.int(0, 1),
    segmentBatches,
    segmentBytesMax: defaultParameters.segmentBytesMax,
    pipelineMax: random.pick([1, 2, 4]),
    heartbeatPeriodMs,
    suspectMs: heartbeatPeriodMs * random.int(2, 6),
    // With rotating leadership, a replica's next turn is up to one round of the largest cluster away.
    logLengthMax: random.pick([8, 32, 1024]),
  };
};

const ownGoals = [
  'trim',
  'new coordinator',
  'write with a token',
  'write lost to another batch',
  'write repeated after unknown',
  'turn skipped',
  'turn taken over',
] as const;

/** Only a run with a low `segmentBytesMax` pads, so that is no goal. */
type Reached = (typeof ownGoals)[number] | 'padding';

const reachedOwn = ({ before, step, after, sends }: Transition<PaxosTypes>): Reached | undefined => {
  if (step.tag === 'write' && step.witness === 'padding') return 'padding';
  if (step.tag === 'trim') return 'trim';
  if (step.tag === 'heartbeat') return after.control.epoch > before.control.epoch ? 'new coordinator' : undefined;
  const sent = sends[0]?.message;
  const call = sent?.tag === 'registerCall' && sent.call.op === 'write' ? sent.call : undefined;
  if (step.tag === 'process' && sent?.tag === 'written')
    return Buffer.compare(sent.batch, before.slots.get(sent.opn)?.batch ?? sent.batch) === 0
      ? undefined
      : 'write lost to another batch';
  if (call === undefined || step.tag !== 'write') return call && 'write repeated after unknown';
  if (!rotates(before.constants.configuration.parameters))
    return call.token === null ? undefined : 'write with a token';
  return call.token === null ? 'turn taken over' : step.witness === 0 ? 'turn skipped' : undefined;
};

const engine: SimulatedEngine<PaxosTypes> = {
  schema: firstSchema,
  defaultParameters,
  drawParameters,
  changes: false,
  hasExactTtls: true,
  leads: ({ control: { epoch, peers }, executor }, host) =>
    executor.machine.membership.members[epoch % peers.length]?.address === host,
  proposedIn: (m) =>
    m.tag === 'registerCall' && m.call.op === 'write'
      ? [{ opn: positionAt(m.call.address, segmentBatches), batch: m.call.value }]
      : [],
  goals: [...serviceGoals.filter((goal) => goal !== 'read answered without the log'), ...ownGoals],
  reached: (transition) => serviceReached(transition) ?? reachedOwn(transition),
};

/** The option `leadership` fixes the policy, which the seed chooses otherwise. */
export const simulation = async (application?: string) => {
  const parts = await serviceSimulation(engine)(application);
  const draw: typeof parts.draw = (random, options) => {
    const { bulk } = options;
    // A follower receives each batch twice: as a register's value, and in `written`.
    if (bulk)
      return parts.draw(random, {
        ...options,
        bulk: { ...bulk, drive: (store) => bulk.drive({ ...store, extraCopies: 1, lacksPreVote: true }) },
      });
    const leadership = (policies as readonly unknown[]).indexOf(systemOptionsOf(options).leadership);
    const drawn = parts.draw(
      random,
      leadership < 0 ? options : { ...options, parameters: { ...options.parameters, leadership } },
    );
    const cluster = { ...drawn, store: drawn.store && { ...drawn.store, exactFromVersion: exactTtlVersion } };
    return withDeadlines(cluster, (options.holdVersion ?? Infinity) >= deadlinesVersion && random.chance(0.5));
  };
  return { ...parts, draw };
};
