/** Opens a service's snapshot or backup for `ironkeel inspect`. */
import { join, resolve } from 'node:path';
import { systemNames, systemOf } from '../../../cluster/registry/systems.js';
import type { InspectedFile } from '../../../define/inspect/inspected-file.js';
import { readSnapshotsAt } from '../../../operations/backup/backup-directory.js';
import { withDataFiles } from '../../../operations/backup/one-copy.js';
import { type SnapshotFile, StoredSnapshot, version, withState } from '../../../operations/backup/snapshot-file.js';
import { UsageError } from '../../../platform/outcome.js';
import { effectsVersion } from '../../../replication/shared/requests.js';
import { serviceExport } from '../../../replication/tools/service-export.js';
import { isModulePath } from '../../../services/modules/modules.js';
import { E } from '../../../spec/prelude.js';

/** The parts of a replica's state that are read here. An engine has an executor, and `raft(api)` has none. */
interface Replica {
  readonly executor?: { readonly opsComplete: number; readonly machine: { readonly app: unknown } };
  readonly raft?: { readonly applied: number };
  readonly machine?: { readonly app: unknown };
}

interface Loaded {
  readonly state: unknown;
  /** The acknowledged writes that the state may lack. */
  readonly lacks?: string | undefined;
}

const orRefuse = <A>(outcome: E.Either<string, A>): A => {
  if (E.isLeft(outcome)) throw new UsageError(`${outcome.left}.`);
  return outcome.right;
};

/** A file must not choose a module to load. No file can be at this path, so a service without code stands in. */
const withoutModule = (file: SnapshotFile): SnapshotFile => {
  const facts = { ...file.facts, application: join(resolve(file.path), 'service.mjs') };
  const renamed = { path: file.path, digest: file.digest, facts };
  return file instanceof StoredSnapshot
    ? new StoredSnapshot(renamed, file.outline)
    : withState({ ...file, facts }, file.state);
};

/** The state that a restore would start from. The log's last effects may be in other files than the data. */
const restored = async (files: readonly SnapshotFile[]): Promise<Loaded | undefined> => {
  const [{ path, facts }] = files as readonly [SnapshotFile];
  const hasEffects = files.every((file) => (file.facts.protocolVersion ?? 0) >= effectsVersion);
  if (!hasEffects || facts.application === null || !systemNames().includes(facts.system)) return undefined;
  const snapshots = await (await systemOf(facts.system, undefined, `${path} is a snapshot`)).snapshots?.();
  const outcome = await snapshots?.restoredState?.(files.map(withoutModule));
  return outcome && orRefuse(outcome);
};

const executedBy = (file: SnapshotFile): number => {
  const { executor, raft } = (file instanceof StoredSnapshot ? file.outline : file.state) as Replica;
  return executor?.opsComplete ?? raft?.applied ?? 0;
};

/** For a log of requests, whose last entries only the service's code could execute. */
const executed = (files: readonly SnapshotFile[]): Loaded => {
  const holders = files.filter(({ facts }) => facts.dataIn === undefined);
  const file = holders.reduce((a, b) => (executedBy(b) > executedBy(a) ? b : a));
  return {
    state: file instanceof StoredSnapshot ? orRefuse(file.load({})) : file.state,
    lacks: `whatever replica ${file.facts.node} had not yet executed when it was saved`,
  };
};

/** `path` is a snapshot, or the directory of a backup. Throws a `UsageError` if it cannot be exported. */
export const inspectSnapshot = async (path: string): Promise<InspectedFile> => {
  const files = orRefuse(E.chain(withDataFiles)(readSnapshotsAt(path)));
  const [{ facts }] = files as readonly [SnapshotFile];
  const { system, cluster, application, terms, savedAt } = facts;
  const noService = new UsageError(
    `${path} is a snapshot of ${application ?? system}, but inspect exports only the data of a service. Restore it, and read it with a client.`,
  );
  if (application === null ? systemNames().includes(system) : !isModulePath(application)) throw noService;
  const { state, lacks } = (await restored(files)) ?? executed(files);
  const machine = (state as Replica).executor?.machine ?? (state as Replica).machine;
  if (machine === undefined) throw noService;
  const { header, records } = serviceExport(machine.app);
  const service = terms.find(({ name }) => name === 'application')?.value.replace(/ \d+$/, '') ?? system;
  return {
    kind: 'snapshot',
    version: (facts as { readonly version?: number }).version ?? version,
    header: { system, cluster, service, ...header, savedAt, mayLack: lacks ?? null },
    records,
  };
};
