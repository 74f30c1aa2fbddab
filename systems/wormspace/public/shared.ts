/** `ironkeel/systems/wormspace/shared`: addresses, calls and tokens. Hosts and protocols may both import it. */
export { addressOf, segmentMax, segmentOf, segmentSize } from '../shared/addresses.js';
export {
  type Call,
  type Refusal,
  type RegisterMessage,
  type Result,
  registerSchema,
  valueBytesLimit,
} from '../shared/calls.js';
export { covers, handOver, type Token, tokenSchema, unsafeToken } from '../shared/tokens.js';
