/**
 * `ironkeel/key-value`: the commands that the key-value stores and the Redis gateway have in common. Host code may
 * import this entry point.
 */
export {
  type Applied as KeyUpdate,
  applied as applyKeyCommand,
  type Bounds as KeyLimits,
  type Held as KeyEntry,
  isOver as isExpired,
} from './applied.js';
export {
  type Command as KeyCommand,
  type CommandError as KeyCommandError,
  commandSchemaOf as keyCommandSchema,
  type Expected as ExpectedValue,
  expectedSchemaOf as expectedValueSchema,
  isRead as isKeyRead,
  type Outcome as KeyReply,
  outcomeSchemaOf as keyReplySchema,
  type Read as KeyRead,
  type ReadOutcome as KeyReadReply,
  type TtlWhen as TtlCondition,
  type When as SetCondition,
  type WireBounds as KeyWireLimits,
  type Write as KeyWrite,
  type WriteOutcome as KeyWriteReply,
} from './commands.js';
