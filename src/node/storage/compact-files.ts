/**
 * Decides when a node writes compact files: a WAL of version 7, and checkpoints and snapshots in MessagePack. Releases
 * up to 0.7.0 cannot read them, so a node must not write them while it can still be rolled back.
 */
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';

/**
 * Whether files of `protocolVersion` are compact. If the system has no version that rules out a rollback, only a data
 * directory that `startedCompact` has such files.
 */
export const usesCompactFiles = <T extends HostTypes>(
  { versions }: SystemDefinition<T>,
  protocolVersion: number,
  startedCompact = false,
): boolean => {
  const since = versions?.switchover?.compactFilesSince;
  return since === undefined ? startedCompact : protocolVersion >= since;
};
