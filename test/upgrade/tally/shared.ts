/**
 * Tally, a small replicated log for the tests of upgrades. The first node leads for ever: it appends each client's
 * `add`, and sends its log to the followers entry by entry. This file has what both versions have in common.
 */
import {
  type ClusterModel,
  type EndPoint,
  holds,
  type Members,
  membersOf,
  O,
  type ParameterTable,
  type Tagged,
} from '../../../src/index.js';

export const parameters = {
  resendMs: [20, 1, 10_000, 'between two rounds of entries to the followers', 'own'],
} as const satisfies ParameterTable;

export type Constants = Members<typeof parameters>;

export type BaseMessage =
  | { readonly tag: 'add'; readonly seqno: number }
  | { readonly tag: 'added'; readonly seqno: number; readonly total: number }
  | { readonly tag: 'append'; readonly position: number }
  | { readonly tag: 'ack'; readonly position: number }
  | { readonly tag: 'statusRequest'; readonly nonce: number }
  | { readonly tag: 'status'; readonly nonce: number; readonly position: number; readonly total: number };

/** The parts of a system that do not depend on its version. */
export const commonParts = <M extends Tagged>() => {
  const base = (message: M): BaseMessage => message as unknown as BaseMessage;
  return {
    ...membersOf(parameters, [1, 5]),
    asks: ['add'],
    clients: ({ nodes }: Constants) => ({
      targets: nodes.slice(0, 1),
      request: (_: string, seqno: number) => ({ tag: 'add', seqno }) as unknown as M,
      answer: (_: string, seqno: number, m: M) => {
        const message = base(m);
        return message.tag === 'added' && message.seqno === seqno ? message.total : undefined;
      },
      model: 'counter' as const,
      call: () => undefined,
    }),
    status: {
      request: (nonce: number) => ({ tag: 'statusRequest', nonce }) as unknown as M,
      fieldsIn: (m: M, nonce: number) => {
        const message = base(m);
        if (message.tag !== 'status' || message.nonce !== nonce) return undefined;
        return { position: message.position, total: message.total };
      },
    },
    audit: async () => ({ clientMessages: ['add', 'statusRequest'] as const, requestsIn: () => 0 }),
  };
};

/** A model with these invariants. Tally has no spec, so every step stutters. */
export const modelWith = <S, M extends Tagged>(
  invariants: ClusterModel<S, M, null, null, never>['invariants'],
): ClusterModel<S, M, null, null, never> => ({
  history: () => null,
  remember: () => undefined,
  invariants,
  refinement: {
    service: { name: 'tally', init: null, next: () => O.none, justifies: () => holds, asked: () => holds },
    steps: () => [],
    abstract: () => null,
  },
});

export const isLeader = ({ me, constants }: { readonly me: EndPoint; readonly constants: Constants }): boolean =>
  me === constants.nodes[0];
