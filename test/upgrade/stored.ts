/** The types of everything that is stored as JSON. formats.ts writes them out. */

import type { Counterexample } from '../../src/checks/counterexamples/counterexample.js';
import type { Header } from '../../src/checks/explorer/checkpoint.js';
import type { TypesOf } from '../../src/define/define-system.js';
import type { JournalHeader } from '../../src/host/journal/format.js';
import type { Identity } from '../../src/node/storage/identity.js';
import type { StateHead } from '../../src/node/storage/wal-recovery.js';
import type { SnapshotFacts } from '../../src/operations/backup/snapshot-file.js';
import type { IncarnationRecord } from '../../src/operations/real-node/incarnation-file.js';
import type { NodeTrace } from '../../src/refinement/host/node-trace.js';
import type { KvState } from '../../src/replication/shared/applications/kv.js';
import type { NodeState } from '../../src/tla/mpcal/protocol/state.js';
import type { Campaign, JobResult } from '../../src/tools/campaign/records.js';
import type { HostState } from '../../systems/ironkv/protocol/state.js';
import type { ironkvReplicated } from '../../systems/ironkv/replicated/system.js';
import type { Replica } from '../../systems/ironrsm/protocol/state.js';
import type { lock } from '../../systems/lock/system.js';
import type { lockServ, lockServReliable, lockServSeqNum } from '../../systems/lockserv/system.js';
import type { primaryBackup } from '../../systems/primary-backup/system.js';
import type { raftSystem } from '../../systems/raft/system.js';
import type { vard } from '../../systems/vard/system.js';
import type { wormlog } from '../../systems/wormlog/system.js';
import type { wormpaxos } from '../../systems/wormpaxos/system.js';
import type { wormspace } from '../../systems/wormspace/system.js';
import type { wormtx } from '../../systems/wormtx/system.js';

type StateOf<S> = TypesOf<S>['state'];

/** Every registered system needs a field of its name, with its state. */
export interface Stored {
  readonly ironrsm: Replica;
  readonly ironkv: HostState;
  readonly keyValue: KvState;
  readonly identity: Identity;
  readonly stateHead: StateHead;
  readonly journalHeader: JournalHeader;
  readonly snapshot: SnapshotFacts;
  readonly life: IncarnationRecord;
  readonly trace: NodeTrace;
  readonly counterexample: Counterexample;
  readonly checkpoint: Header;
  readonly campaign: Campaign;
  readonly jobResult: JobResult;
  readonly deployedSpec: NodeState;
  readonly 'ironkv-replicated': StateOf<typeof ironkvReplicated>;
  readonly lock: StateOf<typeof lock>;
  readonly lockserv: StateOf<typeof lockServ>;
  readonly 'lockserv-seqnum': StateOf<typeof lockServSeqNum>;
  readonly 'lockserv-reliable': StateOf<typeof lockServReliable>;
  readonly 'primary-backup': StateOf<typeof primaryBackup>;
  readonly raft: StateOf<typeof raftSystem>;
  readonly vard: StateOf<typeof vard>;
  readonly wormpaxos: StateOf<typeof wormpaxos>;
  readonly wormspace: StateOf<typeof wormspace>;
  readonly wormlog: StateOf<typeof wormlog>;
  readonly wormtx: StateOf<typeof wormtx>;
}
