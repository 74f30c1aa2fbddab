/** Part of the first release's lock, copied as a user's system. */
import type { Healed, Progress, SimulatedSystem } from 'ironkeel';
import { arbitraryOf, type EndPoint, endPoint, network } from 'ironkeel';
import type { LockConfiguration } from './configuration.js';
import { lockSystem } from './index.js';
import { lockSchema } from './messages.js';
import type { Node } from './protocol.js';
import { lockCluster } from './refinement.js';
import type { LockTypes } from './types.js';

const onceRound = ({ nodes, parameters }: LockConfiguration, { running, stateOf }: Healed<Node>): Progress => {
  const epochsBefore = running.map((host) => stateOf(host).epoch);
  const heldAgain = (host: EndPoint, i: number): boolean => stateOf(host).epoch > (epochsBefore[i] as number);
  return {
    withinSteps: 200 * (nodes.length + 1),
    withinMs: 10 * (nodes.length + 1) * (parameters.holdMs + parameters.resendMs),
    reached: () => running.every(heldAgain),
    waitingFor: () => running.filter((host, i) => !heldAgain(host, i)).map((host) => `${host} to hold the lock again`),
  };
};

export const lockSimulation: SimulatedSystem<LockTypes> = {
  definition: lockSystem,
  draw: (random, options) => {
    const size = options.nodes ?? random.int(2, 5);
    const hosts = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
    const parameters = {
      holdMs: random.int(1, 40),
      resendMs: random.int(5, 60),
      receiveMax: random.pick([1, 2, 64]),
    };
    const constants: LockConfiguration = { nodes: hosts, parameters };
    return { constants, hosts, clients: [], progress: (healed) => onceRound(constants, healed) };
  },
  claims: { safeUnder: network.networks, liveUnder: network.networks.filter(({ crashes }) => !crashes) },
  model: lockCluster,
  strangers: arbitraryOf(lockSchema),
  goals: ['grant', 'resend', 'accept', 'answerAgain', 'settle', 'answerStatus', 'ignore'],
  reached: ({ step }) => step.tag,
};
