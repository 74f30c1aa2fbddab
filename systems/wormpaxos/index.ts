/** `ironkeel/systems/wormpaxos`. Its clients and applications are those of `ironkeel/replication`. */
export { wormpaxos } from './system.js';
