/** Replays a finding of the episode search. Its nodes run the protocol, because host code may make other choices. */
import type { ActionProtocol, ActionStep } from '../../protocol/actions.js';
import { packetKeyBy } from '../../protocol/global-state.js';
import { continuedAlone } from '../../refinement/run/alone.js';
import { ProtocolRunner } from '../../refinement/run/protocol-runner.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { RequestHistory, requestMessage, type SentRequest } from './request-history.js';
import type { ScheduledSystem } from './scheduled-run.js';

export type RunnerOf<T extends SystemTypes> = ProtocolRunner<T['constants'], T['state'], T['message']>;

type Table<T extends SystemTypes> = ActionProtocol<T['constants'], T['state'], T['message'], ActionStep<T['message']>>;

/** The system must have an understudy, which shows that its protocol is a table of actions. */
const tableOf = <T extends SystemTypes>({ definition }: SimulatedSystem<T>): Table<T> =>
  definition.refinement.protocol as unknown as Table<T>;

/** A new node, by default in its initial state. */
export const newRunner = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  constants: T['constants'],
  me: EndPoint,
  state: T['state'] = tableOf(system).init(constants, me),
): RunnerOf<T> => new ProtocolRunner(tableOf(system), me, state);

/** `system` without its host code, and with clients that send only `requests`. */
export const protocolOnly = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  requests: readonly SentRequest[],
  isMonitored: boolean,
): ScheduledSystem<T> => {
  const { scheduledClients: _, ...same } = system;
  const { definition, askedService } = system;
  const packetKey = packetKeyBy<T['message']>(definition.refinement.codec.encode);
  const keyOf = (source: EndPoint, message: T['message']): string => packetKey({ source, target: source, message });
  return {
    ...same,
    isMonitored,
    definition: {
      ...continuedAlone(definition, undefined),
      createHost: (constants, me) => newRunner(system, constants, me) as never,
      understudy: (me, state) => new ProtocolRunner(tableOf(system), me, state),
    },
    ...(askedService && {
      scheduledClients: (constants) => {
        const { clients } = askedService(constants);
        const known = new Map(
          requests.map((one) => [keyOf(one.client as EndPoint, requestMessage(clients, one)), one]),
        );
        return new RequestHistory(clients, ({ source, message }) => known.get(keyOf(source, message)));
      },
    }),
  };
};
