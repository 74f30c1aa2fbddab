/**
 * `ironkeel/key-value`: the commands that the key-value stores and the Redis gateway have in common. Host code may
 * import this entry point.
 */
export type { Read as KeyRead, Write as KeyWrite } from './commands.js';
