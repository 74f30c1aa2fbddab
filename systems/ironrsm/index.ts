/** IronRSM's public entry point. */

export { applications } from '../../src/replication/applications.js';
export {
  type Asked,
  askStatus,
  type BadArgument,
  type ClientCoreOptions,
  type ClientError,
  type ClientOptions,
  type ClientSession,
  type CommandError,
  CounterClient,
  type Outcome,
  operationIn,
  type Requester,
  type RequestOptions,
  RsmClient,
  type RsmClientOptions,
} from '../../src/replication/client/client.js';
export { KvClient } from '../../src/replication/client/typed.js';
export type { Application, Applied, AppliedMany, Piece } from '../../src/replication/shared/application.js';
export { counter, decodeCount } from '../../src/replication/shared/applications/counter.js';
export {
  encodeCommand,
  type KvKeyCommand,
  type KvKeyReply,
  type KvState,
  keyBytesMax,
  kv,
  valueBytesMax,
} from '../../src/replication/shared/applications/kv.js';
export type { Replica } from './protocol/protocol.js';
export { ironrsmDefinition } from './refinement/host.js';
export type { RsmTypes } from './refinement/types.js';
export { type Configuration, parameterTable } from './shared/configuration.js';
export {
  type Awaited,
  type Ballot,
  digestOf,
  joined,
  type Message,
  type Request,
  type RsmMessage,
  rsmCodec,
  rsmSchema,
  sessionsCodec,
} from './shared/messages.js';
export { ironrsm } from './system.js';
export { ClientPort } from './typed.js';
