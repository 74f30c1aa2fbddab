/** Raft's proved modules. monitor.ts links each step of a server to them. */
import { fileURLToPath } from 'node:url';

/**
 * A term has one leader, all servers apply one log, and a read waits for what was committed when it arrived. The entry
 * does not use `provedModule`, because every simulation of a service on Raft would then load the TLA+ compiler.
 */
export const proofs = [
  { path: fileURLToPath(new URL('Server.tla', import.meta.url)), invariant: 'Inv', safety: 'Safety' },
  {
    path: fileURLToPath(new URL('Crashes.tla', import.meta.url)),
    spec: 'CrashSpec',
    invariant: 'Inv',
    safety: 'Safety',
  },
];
