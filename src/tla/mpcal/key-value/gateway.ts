/** A deployed spec behind the Redis gateway. Each connection has a session, and its commands run one at a time. */
import { type GatewayPlace, type GatewaySession, GatewaySessions } from '../../../client/gateway-sessions.js';
import { openClientSocket } from '../../../client/session-port.js';
import type { RequestFailure } from '../../../define/tools/answer.js';
import { type ClusterConfig, clientSocketFor } from '../../../operations/config/cluster-file.js';
import type { RespStore, StoreFailure, StoreSession } from '../../../redis/store.js';
import { E } from '../../../spec/prelude.js';
import type { NodeMessage } from '../shared/messages.js';
import { execute, executeAll, limits, type Reply, type Send } from './commands.js';
import type { StoreRequest } from './requests.js';
import { codec, naming, type SessionOutcome, sessionCore } from './sessions.js';

const noKeyList = 'this store cannot list its keys';

const failureOf = (error: RequestFailure): StoreFailure =>
  error.tag === 'KeysApart' ? { tag: 'failed', error, isNotAtomic: true } : { tag: 'failed', error };

const storeSession = (session: GatewaySession<StoreRequest, SessionOutcome>): StoreSession => {
  let isClosed = false;
  let last: Promise<void> = Promise.resolve();
  // After `close`, the session may belong to another connection. The promise then never settles, which ends the chain.
  const send: Send = (request) =>
    new Promise((resolve) => {
      if (!isClosed) session.request(request, resolve);
    });
  const inTurn = <A, S>(
    run: () => Promise<Reply<A>>,
    settlementOf: (value: A) => S,
    settled: (settlement: S | StoreFailure) => void,
  ): void => {
    last = last.then(async () => {
      const reply = await run();
      if (!isClosed) settled(E.isLeft(reply) ? failureOf(reply.left) : settlementOf(reply.right));
    });
  };
  return {
    request: (command, settled) =>
      inTurn(
        () => execute(send, command),
        (outcome) => ({ tag: 'outcome', outcome }) as const,
        settled,
      ),
    all: (commands, expected, settled) =>
      inTurn(
        () => executeAll(send, commands, expected),
        (outcomes) => ({ tag: 'outcomes', outcomes }) as const,
        settled,
      ),
    keys: async () => noKeyList,
    randomKey: async () => noKeyList,
    clear: async () => noKeyList,
    countKeys: async () => undefined,
    close: () => {
      isClosed = true;
      session.close();
    },
  };
};

/** Opens the store behind a node's gateway. `Left`: the reason, as one sentence. */
export const openGateway = async (
  wireName: string,
  place: GatewayPlace<NodeMessage> & { readonly config: ClusterConfig },
): Promise<E.Either<string, RespStore>> => {
  const transport = await openClientSocket(wireName, codec, clientSocketFor(place.config));
  if (E.isLeft(transport)) return transport;
  const nodes = place.config.nodes.map(({ address }) => address);
  const targets = [place.me, ...nodes.filter((node) => node !== place.me)];
  let sessions = 0;
  const gateway = new GatewaySessions<NodeMessage, StoreRequest, SessionOutcome>(transport.right, place, {
    ...naming,
    codec: codec,
    core: (effects) => sessionCore(nodes, targets, sessions++, effects),
  });
  return E.right({
    ...limits,
    apart: true,
    lacksVersions: true,
    session: () => storeSession(gateway.session()),
    sizeOf: () => undefined,
    close: () => gateway.close(),
  });
};
