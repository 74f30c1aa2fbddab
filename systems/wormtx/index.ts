/** `ironkeel/systems/wormtx`: non-blocking atomic commit on write-once registers. */
export {
  type Account,
  type AccountChange,
  TxClient,
  type TxClientOptions,
  type TxReply,
} from './client.js';
export { wormtx } from './system.js';
