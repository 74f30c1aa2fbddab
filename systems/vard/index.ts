/** `ironkeel/systems/vard`: Verdi's key-value store. */
export type { VardState } from './machine.js';
export { vard } from './system.js';
