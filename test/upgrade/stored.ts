/** What nodes keep on disk as JSON, by its types: formats.ts tells their form. */
import type { JournalHeader } from '../../src/host/journal/format.js';
import type { KvState } from '../../src/replication/shared/applications/kv.js';
import type { Identity } from '../../src/storage/identity.js';
import type { StateHead } from '../../src/storage/node-records.js';
import type { SnapshotFacts } from '../../src/system/snapshots/snapshot-file.js';
import type { HostState } from '../../systems/ironkv/protocol/state.js';
import type { Replica } from '../../systems/ironrsm/protocol/state.js';

/** By name; of states what constants do not give. */
export interface Stored {
  readonly replica: Omit<Replica, 'constants'>;
  readonly host: Omit<HostState, 'constants'>;
  readonly keyValue: KvState;
  readonly identity: Identity;
  readonly stateHead: StateHead;
  readonly journalHeader: JournalHeader;
  readonly snapshot: SnapshotFacts;
}
