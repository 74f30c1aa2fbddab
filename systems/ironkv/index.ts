/** `ironkeel/systems/ironkv`: IronKV's public entry point. */

export {
  Administrator,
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
export type { HostState } from './protocol/protocol.js';
export type { Expected, KeyWrite, Read, When, Write } from './shared/commands.js';
export { defaultParameters } from './shared/configuration.js';
export type { KvMessage, Load, Message } from './shared/messages.js';
export { ironkv } from './system.js';
