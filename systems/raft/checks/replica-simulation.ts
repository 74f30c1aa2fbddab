/** The system `raft` under simulation, with the replication library's clients and operator. */
import { storageGoals } from '../../../src/checks/index.js';
import type { Transition } from '../../../src/refinement/index.js';
import {
  drawServiceParameters,
  serviceGoals,
  serviceReached,
  serviceSimulation,
} from '../../../src/replication/checks/index.js';
import { entriesFrom } from '../protocol/log.js';
import { votersIn } from '../refinement/history.js';
import type { ReplicaTypes } from '../refinement/replica-types.js';
import { defaultParameters, raftSchemaOf } from '../shared/replica.js';
import { replicaObligations } from './conduct.js';
import { raftDecisions } from './decisions/decisions.js';
import { drawCoreParameters, withinCapacity } from './draw.js';
import { coreEvents, coreTriggers, reachedBy } from './goals.js';
import { withTransfers } from './transfers.js';

const reached = (t: Transition<ReplicaTypes>): readonly string[] => {
  const [before, after] = [t.before.raft, t.after.raft];
  const ofService = t.step.tag === 'redirect' && t.sends.length > 0 ? 'redirect' : serviceReached(t);
  const added = after.lead === null ? 0 : votersIn(after).length - votersIn(before).length;
  return [
    ...reachedBy(t).filter((name) => name !== 'redirect'),
    ...(ofService === undefined ? [] : [ofService]),
    ...(added === 0 ? [] : [added > 0 ? 'voter added' : 'voter removed']),
    ...(t.step.tag === 'becomeLeader' && before.forced ? ['leadership transferred'] : []),
  ];
};

const sharedSimulation = serviceSimulation<ReplicaTypes>({
  schema: raftSchemaOf(1),
  defaultParameters,
  hasExactTtls: true,
  drawsBulk: true,
  receivedState: ({ raft }) => raft.inbound?.index,
  drawParameters: (random) => ({
    ...drawServiceParameters(random),
    ...withinCapacity(drawCoreParameters(random)),
    pipelineMax: random.pick([1, 2, 4]),
    logLengthMax: defaultParameters.logLengthMax,
    transferTriesMax: defaultParameters.transferTriesMax,
  }),
  leads: ({ raft }, host) => raft.leader === host,
  proposedIn: (m) =>
    m.tag === 'append' ? m.entries.map(({ data }, i) => ({ opn: m.prevIndex + i, batch: data })) : [],
  appendedIn: ({ raft: { log: before } }, { raft: { log, lead } }) =>
    lead === null || log.last <= before.last
      ? []
      : entriesFrom(log, before.last + 1, log.last - before.last).map(({ data }, i) => ({
          opn: before.last + i,
          batch: data,
        })),
  goals: [
    // Raft's own snapshot transfer replaces the library's.
    ...serviceGoals.filter((goal) => goal !== 'state transfer'),
    ...Object.keys(coreEvents),
    'compact',
    'voter added',
    'voter removed',
    'leadership transferred',
    ...Object.values(storageGoals),
  ],
  goalsOfFaults: {
    [storageGoals.rollback]: 'rollback',
    [storageGoals.truncate]: 'truncate',
    [storageGoals.rejoin]: 'truncate',
  },
  applicationGoals: ['executed request', 'leader changed', 'snapshot installed'],
  triggers: coreTriggers,
  reached,
  conduct: replicaObligations,
  decisions: raftDecisions<ReplicaTypes['state']>({
    parametersOf: ({ constants }) => constants.configuration.parameters,
    readsOf: ({ reads }) => reads.queue,
    answersIn: (_, sends) => sends.filter(({ message }) => message.tag === 'answer').length,
  }),
  exceptions: {
    discards: {
      dropRetry:
        'A guard would have to decode the unapplied log for each retry, so a host obligation checks this instead.',
    },
  },
});

/** The `simulation` part of the system. */
export const replicaSimulation: typeof sharedSimulation = async (application) => {
  const simulation = await sharedSimulation(application);
  return {
    ...simulation,
    draw: (random, options) => {
      const cluster = simulation.draw(random, options);
      const mayTransfer = cluster.isolatesLeader !== true && options.bulk === undefined;
      const [share, pauseMsMax] = options.tier === 'light' ? [0.4, 40] : [0.2, 400];
      return mayTransfer && random.chance(share) ? withTransfers(cluster, pauseMsMax) : cluster;
    },
  };
};
