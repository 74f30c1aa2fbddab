/** `ironkeel/systems/wormspace/shared`: addresses, calls and tokens. Hosts and protocols may both import it. */
export {
  addressMax,
  addressOf,
  firstSegmentOf,
  segmentMax,
  segmentOf,
  segmentSize,
  spaceCount,
  spaceOf,
} from '../shared/addresses.js';
export {
  type Call,
  callSchema,
  type Refusal,
  type RegisterMessage,
  type Result,
  registerSchema,
  resultSchema,
  valueBytesLimit,
} from '../shared/calls.js';
export { covers, handOver, type Token, tokenSchema, unsafeToken } from '../shared/tokens.js';
