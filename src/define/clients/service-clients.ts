/** The clients and the checks of a system that implements a service. */
import type { Result } from '../../checks/linearizability/value.js';
import { checkedBy } from '../../checks/simulator/users/asking-users.js';
import type { ClientParts } from '../../checks/simulator/users/service.js';
import { thrownAt } from '../../platform/text/thrown-at.js';
import type { ClusterInvariant, Tagged } from '../../refinement/cluster/cluster.js';
import type { Request } from '../../services/api.js';
import type { Definition } from '../../services/definition.js';
import { stackOfFailure } from '../../services/failures.js';
import { isFailure } from '../../services/language.js';
import { ModuleFault } from '../../services/modules/modules.js';
import { assertExercised, noFailureRule, trialOf } from '../../services/trial.js';
import { RequestSource } from '../../services/workload.js';
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { modelOf } from './service-model.js';

const routes = ['one node', 'any node', 'first node'] as const;

/** Where clients send a request and its retries. */
export type SendTo = (typeof routes)[number];

/** How a system's messages carry requests and replies. */
export interface Carrier<M> {
  readonly request: (request: Request, seqno: number) => M;
  readonly requestIn: (message: M) => Request | undefined;
  /** `undefined` if the message is not a reply. */
  readonly replyIn: (message: M) => unknown;
}

/** The messages of `api.messages`. */
export const plainCarrier = ({ requests }: Definition): Carrier<Request> => {
  const replies = new Set([...requests.keys()].map((tag) => `${tag}Reply`));
  return {
    request: ({ tag, ...args }, seqno) => ({ tag, seqno, ...args }),
    requestIn: (message) => (requests.has(message.tag) ? message : undefined),
    replyIn: ({ tag, error, result }) => {
      if (tag === 'refused') return { error };
      return replies.has(tag) ? result : undefined;
    },
  };
};

/** The name of the request in a line. */
export const tagOf = (line: string): string => line.split(' ', 1)[0] as string;

/** The requests of simulated clients. `isSearched`: the linearizability check searches the service's states. */
export const workloadOf =
  (service: Definition, isSearched = false): NonNullable<ClientParts<never>['workload']> =>
  (random, hasUniqueValues) => {
    assertExercised(service);
    const { writers } = trialOf(service);
    // The order of concurrent enqueues stays open until they are dequeued, so the search is exponential in the length.
    const growthMax = isSearched ? random.pick([2, 4, 6]) : Infinity;
    const source = new RequestSource(service, random, hasUniqueValues, growthMax);
    const offered = Object.keys(service.language.askArguments);
    return {
      hasRoles: offered.some((tag) => writers.has(tag)) && !offered.every((tag) => writers.has(tag)),
      next: (own, role) =>
        service.language.lineOf(source.next(own, role && ((tag) => writers.has(tag) === (role === 'writer')))),
    };
  };

/** The `clients` part of a system. Throws a `ModuleFault` if `sendTo` is invalid. */
export const clientsOf = <M extends Tagged>(
  service: Definition,
  { request, requestIn, replyIn }: Carrier<M>,
  sendTo: SendTo = 'one node',
): ((constants: { readonly nodes: readonly EndPoint[] }) => ClientParts<M>) => {
  if (!routes.includes(sendTo)) throw new ModuleFault(`"sendTo" is '${sendTo}': use '${routes.join("', '")}'`);
  const { language, requests } = service;
  const numbered = (message: Tagged) => message as Tagged & { readonly seqno?: number; readonly leader?: EndPoint };
  const words: Omit<ClientParts<M>, 'targets'> = {
    request: (line, seqno) => request(language.parse(line), seqno),
    answer: (line, seqno, message): Result | undefined => {
      const reply = numbered(message).seqno === seqno ? replyIn(message) : undefined;
      return reply === undefined ? undefined : language.resultOf(tagOf(line), reply);
    },
    redirect: (_, seqno, message) =>
      message.tag === 'redirect' && numbered(message).seqno === seqno ? numbered(message).leader : undefined,
    call: ({ message }) => {
      const asked = requestIn(message);
      return asked && language.callOf(asked);
    },
    workload: workloadOf(service, service.linearizable),
    ...checkedBy(modelOf(service)),
    ...(sendTo === 'one node' && { isPinned: (line) => requests.get(tagOf(line))?.isRead !== true }),
  };
  return ({ nodes }) => ({ ...words, targets: sendTo === 'first node' ? nodes.slice(0, 1) : nodes, repliers: nodes });
};

/** The service passes its own trial, and no node replies with an internal error. */
export const serviceInvariants = <S, M extends Tagged, G>(
  service: Definition,
  replyIn: Carrier<M>['replyIn'],
): readonly ClusterInvariant<S, M, G>[] => {
  const trial = (): Check => trialOf(service).verdict;
  const over = (packets: Iterable<Packet<M>>, hosts: ReadonlyMap<EndPoint, S>): Check => {
    for (const { source, message } of packets) {
      const reply = replyIn(message);
      if (!isFailure(reply) || !hosts.has(source)) continue;
      const at = thrownAt(stackOfFailure(reply.error));
      return violated('INVARIANT', noFailureRule, { node: source, error: reply.error, ...(at && { at }) });
    }
    return holds;
  };
  return [
    {
      name: `the service ${service.name} passes without a cluster`,
      source: service.name,
      check: trial,
      checkChange: trial,
    },
    {
      name: noFailureRule,
      source: service.name,
      check: ({ sent, hosts }) => over(sent.packets(), hosts),
      checkChange: ({ hosts }, { sends }) => over(sends, hosts),
    },
  ];
};
