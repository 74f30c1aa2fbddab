/** `ironkeel/replication/shared`: the messages, requests and parameters that an engine's host and protocol share. */

export { hashWhileAssembling, hashWhileSending } from '../../protocol/maps/content-digest.js';
export { valuePieces } from '../../protocol/values/pieces.js';
export {
  type Configuration,
  defaultServiceParameters,
  type ServiceParameters,
  serviceParameterTable,
} from './configuration.js';
export { copyDigest, headDigestOf, isCopyOf, verifiedCopiesVersion } from './copy-digest.js';
export { type Measurement, measuredSince, measuredVersion, measurementBytes, type SeenBatch } from './measured-time.js';
export {
  type AdmittedMessage,
  type EngineMessage,
  engineSchema,
  type Message,
  type PeerMessages,
  type ServiceMessage,
} from './messages.js';
export {
  applicationTime,
  type Batch,
  ballotSpan,
  batchCodec,
  type ChangeRequest,
  type DoneRecord,
  type EndedRecord,
  isOfClient,
  joined,
  type Membership,
  type MembersRequest,
  protocolVersion,
  type Request,
  type SessionRecord,
  sessionsCodec,
  stampOf,
  tickPeriodMs,
  versionOf,
  wireMax,
} from './requests.js';
export { sliceOfParts } from './session-parts.js';
export { rollbackIn } from './verdicts.js';
export { type View, viewOf } from './view.js';
