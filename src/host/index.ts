/**
 * `ironkeel/host`: the API for host code, and the definitions that a host shares with its protocol: messages,
 * configuration and spec types. The judge is not reachable from here.
 */
export { bootSchema } from '../network/codec/boot-schema.js';
export type { Codec } from '../network/codec/codec.js';
export { messagesOf, S } from '../network/codec/fields.js';
export {
  type GroupMember,
  type GroupMessage,
  type GroupRoster,
  type GroupStatus,
  groupSchema,
} from '../network/codec/group-schema.js';
export { joinSchemas, tagsOf } from '../network/codec/join.js';
export { codecOf } from '../network/codec/message-codec.js';
export { type CallMessage, objectSchema, type ReturnMessage } from '../network/codec/object-schema.js';
export {
  guardOf,
  type IronSchemable,
  isInt,
  isText,
  type Schema,
  schema,
  type TypeOf,
} from '../network/codec/schema.js';
export * from '../spec/index.js';
export type { ActionRecord } from './action-record.js';
export { afterOthers, type Host, StopNode } from './host.js';
export { Scheduler } from './scheduler.js';
export type { StepIo } from './step/step-io.js';
