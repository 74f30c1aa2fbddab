/** IronRSM under simulation: small clusters, clients with sessions, and what a campaign must have reached. */

import { arbitraryOf } from '../../../../src/checks/simulator/arbitrary.js';
import type { Random } from '../../../../src/checks/simulator/random.js';
import type {
  DrawOptions,
  SimulatedCluster,
  SimulatedSystem,
} from '../../../../src/checks/simulator/simulated-system.js';
import { drawNumbers } from '../../../../src/checks/simulator/steering.js';
import { storageGoals } from '../../../../src/checks/simulator/storage/storage-goals.js';
import { systemOptionsOf } from '../../../../src/checks/simulator/system-options.js';
import { networks } from '../../../../src/protocol/network.js';
import type { AnyApplication } from '../../../../src/replication/shared/application.js';
import { counter } from '../../../../src/replication/shared/applications/counter.js';
import { kv } from '../../../../src/replication/shared/applications/kv.js';
import { type EndPoint, endPoint } from '../../../../src/spec/endpoint.js';
import { natMax } from '../../../../src/spec/nat.js';
import { E } from '../../../../src/spec/prelude.js';
import { ModuleFault } from '../../../../src/system/modules.js';
import { ironrsmCluster } from '../../refinement/cluster.js';
import { ironrsmDefinition } from '../../refinement/host.js';
import type { RsmTypes } from '../../refinement/types.js';
import type { Configuration, Parameters } from '../../shared/configuration.js';
import { firstRsmSchema, type RsmMessage } from '../../shared/messages.js';
import { plainWith } from '../plain-constants.js';
import { clientMachine, type MachineParts, type SessionHabits } from './client.js';
import { ironrsmConduct } from './conduct.js';
import { ironrsmDetours } from './detours.js';
import { drawLimits, drawParameters, drawSizes, increment, keys, kvCommands, requestsOf } from './draw.js';
import { ironrsmGoals, reached } from './goals.js';
import { RsmClientHistory } from './history.js';
import { KeyVersions } from './key-versions.js';
import { MemberLosses } from './losses.js';
import { Misuser } from './misuser.js';
import { simulatedApplication } from './module-application.js';
import { Operator } from './operator.js';
import { answersAndAgreement } from './progress.js';
import { RsmScheduledClients } from './scheduled-clients.js';
import type { RsmSteering } from './steering.js';
import { probed } from './ttl-probe.js';

/** What a campaign fixes, where the seed would draw it otherwise. */
export interface Scenario extends Omit<RsmSteering, 'changes' | 'handOvers'> {
  /** Only the counter, whose exactness is judged. */
  readonly counts?: boolean;
  /**
   * Clients begin, think and ask again this many times slower, and do not give up: many of them overload replicas
   * otherwise.
   */
  readonly slowness?: number;
  /** Requests whose outcome the users of one session never learn, at most: each may be executed, or not. */
  readonly unknownMax?: number;
  readonly parameters?: Partial<Parameters>;
  /** An application of the user's, whose requests clients then ask, in place of those of IronRSM. */
  readonly application?: AnyApplication;
}

/**
 * Sessions in use beyond those that may live. Few, since with many of them clients mostly pause before they open
 * another one, and little happens in a run.
 */
const crowdMax = 1;

const sessionsOfMachineMax = 3;

/** Where they are crowded, users are slower, so that most sessions are idle. */
const crowdedThinkMs = 60;

const drawHabits = (
  random: Random,
  window: number,
  thinkMsMax: number,
  requestsMax: number,
  { slowness = 1, unknownMax = Infinity, users, impatientShare = 0.2 }: Scenario,
): SessionHabits => ({
  ordered: random.chance(0.4),
  window: random.int(1, window),
  users: users ?? random.int(1, slowness > 1 ? 2 : 4),
  requestsMax,
  startMsMax: 20 * slowness,
  thinkMsMax: thinkMsMax * slowness,
  retryMs: random.int(40, 80) * slowness,
  retryMsMax: random.int(80, 400) * slowness,
  timeoutMs: slowness > 1 ? Infinity : random.chance(impatientShare) ? random.int(30, 150) : random.int(800, 3_000),
  unknownMax,
  changeShare: 0.05,
});

type Cluster = SimulatedCluster<RsmTypes>;

const clientsOf = (scenario: Scenario, c: Configuration, random: Random, parts: MachineParts, options: DrawOptions) => {
  const { rate, requests: requestsMax = Infinity } = options;
  // Drawn in any case: a run with fewer clients is that run otherwise.
  const drawn = scenario.machines ?? random.int(1, 3);
  const machines = options.clients ?? drawn;
  const { sessionWindow, sessionsMax } = c.parameters;
  const sessions =
    scenario.sessions ?? Math.min(machines * random.int(1, sessionsOfMachineMax), sessionsMax + crowdMax);
  const crowded = sessions > sessionsMax ? crowdedThinkMs : 0;
  const thinkMsMax = rate === undefined ? 15 + crowded : (2 * 1000 * sessions) / rate;
  const window = Math.min(sessionWindow, 8);
  const clients = Array.from({ length: machines }, (_, i) => {
    const own = Math.floor((sessions + i) / machines);
    return clientMachine(
      parts,
      Array.from({ length: own }, () => drawHabits(random, window, thinkMsMax, requestsMax, scenario)),
      i % 2 === 0 ? '' : `key ${i}`,
    );
  });
  const misuses = scenario.alwaysMisused === true || (random.chance(0.6) && scenario.wellBehaved !== true);
  const misusers = misuses ? [new Misuser(parts, c.parameters, random.chance(0.5))] : [];
  return { clients, misusers };
};

/** Sessions that most runs have. */
const sessionsGuessed = 4;

/**
 * A stranger names sessions of others, whose numbers are small, in requests that would be executed but for their
 * tokens. It guesses none of these: those of its requests are odd, and those of sessions even. Only messages of
 * version 1 are generated: another kind would change what every recorded seed draws.
 */
const strangers = arbitraryOf(firstRsmSchema).map((m): RsmMessage => {
  if (m.tag === 'open') return { ...m, token: m.token - (m.token % 2) };
  if (m.tag !== 'request') return m;
  const floor = Math.min(m.floor, natMax - 1);
  const [session, token] = [m.session % sessionsGuessed, m.token - (m.token % 2) + 1];
  return { ...m, session, token, floor, seqno: floor + 1, until: natMax };
});

const hostsFrom = (first: number, count: number): readonly EndPoint[] =>
  Array.from({ length: count }, (_, i) => endPoint(`10.0.0.${first + i + 1}:7000`));

const administrator = endPoint('10.0.2.1:7000');

type IronrsmSimulation = SimulatedSystem<RsmTypes>;

const goalsOfFaults = {
  'forgetful replica let in again': 'forget',
  [storageGoals.rollback]: 'rollback',
  [storageGoals.truncate]: 'truncate',
  [storageGoals.rejoin]: 'truncate',
} as const;

/** Clusters and clients as a scenario wants them, the rest as the seed draws it. */
export const ironrsmSimulationOf = (fixed: Scenario): IronrsmSimulation => ({
  definition: ironrsmDefinition,
  draw: (random, options): Cluster => {
    const wanted = systemOptionsOf(options) as RsmSteering;
    const scenario: Scenario = { ...fixed, ...wanted };
    // Few runs are long enough to shrink to one member and grow again.
    const least = wanted.changes === true && options.forgets !== true ? 1 : 3;
    const size = options.nodes ?? random.pick([least, 3, 3, 4, 5]);
    const replicas = hostsFrom(0, size);
    const counts =
      scenario.app === undefined ? random.chance(0.3) || scenario.counts === true : scenario.app === 'counter';
    // No machine has more sessions at a time, but for those that it left behind.
    const share = scenario.sessions === undefined ? { sessionShare: sessionsOfMachineMax } : {};
    const parameters = {
      ...drawParameters(random),
      ...share,
      ...scenario.parameters,
      ...drawNumbers(random, options.parameters),
    };
    const application: AnyApplication = scenario.application ?? (counts ? counter : kv);
    const founded: Configuration = { replicas, app: application, parameters };
    const usesVersions = application === kv && options.holdVersion !== 1 && scenario.workload === undefined;
    const versions = usesVersions ? new KeyVersions() : undefined;
    const history = new RsmClientHistory(founded, versions);
    const plainValue = application.requests
      ? requestsOf(application.requests)
      : counts
        ? increment
        : kvCommands(parameters.requestBytesMax, scenario);
    const nextValue = versions?.mixedInto(plainValue, scenario.oneKey === true ? keys.slice(0, 1) : keys) ?? plainValue;
    const { requestBytesMax } = parameters;
    const file = { replicas, joined: () => joined, app: application, requestBytesMax };
    const parts: MachineParts = { ...file, nextValue, history, membersMs: 100 };
    const { clients, misusers } = clientsOf(scenario, founded, random, parts, options);
    // Drawn last, so that the rest of a run is the same with and without them. Whoever forgot is let in by itself, in
    // other runs.
    const changes = options.forgets !== true && (wanted.changes ?? random.chance(0.4)) === true;
    const joined: readonly EndPoint[] = changes ? hostsFrom(size, Math.max(2, 6 - size)) : [];
    const hosts = [...replicas, ...joined];
    const losses = new MemberLosses(hosts);
    const operators = changes
      ? [
          new Operator({
            ...{ bind: administrator, hosts, losses, pauseMsMax: random.int(20, 400) },
            limitsShare: scenario.limitsShare,
            drawLimits: (drawing) => drawLimits(drawing, parameters),
          }),
        ]
      : [];
    const [operator] = operators;
    const constants = changes ? { ...founded, joined, administrators: [administrator] } : founded;
    const cluster: Cluster = {
      constants: { ...constants, sizes: drawSizes(random) },
      ...{ hosts, history, clients: [...clients, ...misusers, ...operators] },
      losses: operator && losses,
      progress: (healed) => {
        if (operator !== undefined) operator.running = healed.running;
        return answersAndAgreement(constants, [...clients, ...operators], history, healed, operator?.book);
      },
      tally: {
        observe: ({ after }, isPartitioned) => operator?.book.observe(after.executor.machine.membership, isPartitioned),
        counts: () => ({ ...operator?.book.counts, ...versions?.counts }),
      },
    };
    return options.wrongDates === true && application === kv ? probed(cluster, parts) : cluster;
  },
  claims: { safeUnder: networks, liveUnder: networks },
  scheduledClients: (constants) => new RsmScheduledClients(constants),
  model: ironrsmCluster,
  conduct: ironrsmConduct,
  detours: ironrsmDetours,
  strangers,
  goals: [...ironrsmGoals, ...Object.values(storageGoals)],
  goalsOfFaults,
  reached,
});

/** What `ironkeel simulate ironrsm` runs. */
export const ironrsmSimulation: IronrsmSimulation = ironrsmSimulationOf({});

/** The same with the application in the module at the path `place`. Throws where there is none, in one sentence. */
export const simulationWith = async (place: string) => {
  const application = await simulatedApplication(place);
  if (E.isLeft(application)) throw new ModuleFault(application.left);
  return {
    // Few, and none that nobody knows of: the requests of all are about one object, whose orders are many.
    ...ironrsmSimulationOf({ application: application.right, sessions: 3, unknownMax: 2, wellBehaved: true }),
    // It is promised pieces of its own states alone.
    detours: undefined,
    // What an application has to do with: that the rest of IronRSM is looked at is for its own campaigns to show.
    goals: ['executed request', 'view change', 'state transfer'],
    plain: plainWith(place, application.right),
  };
};
