/** A running replica's snapshot without its data. Reading the log from its files would take a replay of all data. */
import { machineTime } from '../../host/real-time.js';
import type { Node } from '../../node/node.js';
import type { SnapshotParts } from '../../node/storage/snapshot-parts.js';
import { encodeSnapshot } from '../../node/storage/state-file.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { currentVersion, versionField } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { CopiedNode } from './copy-server.js';
import { readFormerNames } from './former-names.js';
import { executedIn } from './one-copy.js';
import { clockAtSave, factsOf } from './saved-facts.js';
import { headWith } from './snapshot-file.js';

/** The node encodes the log between two steps, and holds it in memory during the copy. */
const logBytesMax = 8 * 2 ** 20;

/** The file's contents, or `undefined` if the node must send all its files instead. Throws on I/O errors. */
const logSnapshotOf = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  parts: SnapshotParts<T['state']> | undefined,
  node: Node<T>,
  me: EndPoint,
  directory: string,
): Buffer | undefined => {
  const { protocol, trace } = definition.refinement;
  // A later copy of the files must have every entry that this snapshot counts as executed.
  const store = node.flushedStore();
  const { state: live, constants } = node.judge;
  if (parts?.replicas === undefined || store === undefined || live === undefined) return undefined;
  const { identity, writtenVersion } = store;
  // Until an upgrade is complete, the previous release must be able to restore the backup.
  if (writtenVersion < currentVersion(definition)) return undefined;
  const header = store.recordsHeader();
  if (E.isLeft(header) || header.right === undefined || executedIn(trace.strip(live), parts.replicas) < 0)
    return undefined;
  const mayLeap = definition.toleratesClockLeap?.(live) === true;
  const clock = clockAtSave(directory, identity, store.clock.lastMs, mayLeap, machineTime());
  const state = parts.rebased?.(live, clock) ?? live;
  const facts = factsOf({ identity, header: header.right, formerNames: readFormerNames(directory) }, parts, state);
  // The backup fills in `dataIn`. Until then, it keeps the file from being restored as an empty store.
  const head = headWith({ ...facts, ...versionField(writtenVersion), dataIn: { file: '', digest: '' } });
  return encodeSnapshot(
    head,
    trace.strip(parts.replicas.withoutData(protocol.init(constants, me), state)),
    logBytesMax,
  );
};

/** The node as its `CopyServer` sees it. `nodeNow` is `undefined` until the node exists. */
export const copiedNode = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  parts: SnapshotParts<T['state']> | undefined,
  nodeNow: () => Node<T> | undefined,
  me: EndPoint,
): CopiedNode => ({
  isBusy: () => nodeNow()?.isRotating === true,
  log: (directory) => {
    const node = nodeNow();
    return node && logSnapshotOf(definition, parts, node, me, directory);
  },
  pause: () => nodeNow()?.pause() ?? (() => (nodeNow()?.steps ?? 0) === 0),
});
