/** WormSpace: write-once registers. README.md says what it promises. */

export {
  type CallOptions,
  type Captured,
  type RegisterReply,
  WormSpaceClient,
  type WormSpaceClientOptions,
  type WriteOptions,
} from './client/client.js';
export * from './public/shared.js';
export * from './public/spec.js';
export * from './public/system.js';
