/** `ironkeel/systems/wormlog`: a shared log on write-once registers. */
export { LogClient, type LogClientOptions, type LogPlace, type LogReply } from './client.js';
export { wormlog } from './system.js';
