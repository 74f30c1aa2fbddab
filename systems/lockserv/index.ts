/** LockServ: one server that lends one lock. README.md says what it claims. */
export { lockServ } from './system.js';
