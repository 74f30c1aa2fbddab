/** `ironkeel/systems/ironkv`: IronKV's public entry point. */

export {
  Administrator,
  askStatus,
  type BadArgument,
  type ClientOptions,
  ClientPort,
  type HostStatus,
  KvStoreClient,
  type MoveUnderWay,
  movesUnderWay,
  type RangeOrder,
  type RequestError,
  type RequestOptions,
  type WithGroups,
} from './client/client.js';
export { RecordedKvStore } from './client/recorded.js';
export { type HostState, ironkvProtocol } from './protocol/protocol.js';
export { ironkvDefinition, type KvTypes } from './refinement/host.js';
export type { Expected, KeyWrite, Read, When, Write } from './shared/commands.js';
export { defaultParameters, kvConfiguration } from './shared/configuration.js';
export { type KvMessage, kvCodec, type Load, type Message } from './shared/messages.js';
export { ironkv } from './system.js';
