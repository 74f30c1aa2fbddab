/** IronRSM's public entry point. */

export { applications } from '../../src/replication/applications.js';
export {
  type Asked,
  type BadArgument,
  type ClientCoreOptions,
  type ClientError,
  type ClientOptions,
  type ClientSession,
  type CommandError,
  type Outcome,
  operationIn,
  type Requester,
  type RequestOptions,
  RsmClient,
  type RsmClientOptions,
} from '../../src/replication/client/client.js';
export { KvClient } from '../../src/replication/client/typed.js';
export type { Application, Applied, AppliedMany, Piece } from '../../src/replication/shared/application.js';
export { counter } from '../../src/replication/shared/applications/counter.js';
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
export type { Configuration } from './shared/configuration.js';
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
} from './shared/messages.js';
export { ironrsm } from './system.js';
export { ClientPort } from './typed.js';
