/** The journal that a node of `serve` writes for audits, if it was asked to (docs/lincheck.md). */

import { JournalWriteError, JournalWriter, type Recovery } from '../host/journal/index.js';
import type { ReleaseGate } from '../host/main-loop.js';
import type { StepRecord } from '../host/step/step-io.js';
import { osProblem, type Problem } from '../platform/problem.js';
import { actionText } from '../refinement/host/action-text.js';
import type { HostTypes } from '../refinement/system-types.js';
import { versionField } from '../refinement/versions.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { journalIdentity, type NamedCluster } from './node-journal.js';
import type { DurableNode } from './storage/durable-node.js';
import { restoredFrom } from './storage/origin.js';

/** The node that an audit journal belongs to, and its directory. */
export interface AuditJournalParts<T extends HostTypes> {
  readonly config: NamedCluster;
  readonly me: EndPoint;
  readonly directory: string;
  readonly protocolVersion: number;
  /** The node's recovered storage; `undefined` for a node in memory. */
  readonly kept: DurableNode<T> | undefined;
}

const recoveredBy = <T extends HostTypes>({ store, cameBack }: DurableNode<T>): Recovery['from'] => {
  if (restoredFrom(store) !== undefined) return 'snapshot';
  // A node takes no step before it has its cluster ID, so a checkpoint from that time holds the initial state.
  return cameBack && store.birth !== null ? { wal: store.recovered.start, step: store.recovered.step } : 'initial';
};

/** The journal of one process. A call may throw a `JournalWriteError`, and the journal must not be used again then. */
export class AuditJournal<W> {
  readonly #writer: JournalWriter<W>;
  readonly #isDurable: boolean;
  #lastStep = 0;

  private constructor(writer: JournalWriter<W>, isDurable: boolean) {
    this.#writer = writer;
    this.#isDurable = isDurable;
  }

  /** `Left`: why the node cannot start, as the end of a sentence. */
  static open<T extends HostTypes>(parts: AuditJournalParts<T>): E.Either<Problem, AuditJournal<T['action']>> {
    const { config, me, directory, protocolVersion, kept } = parts;
    try {
      const storage = kept && { life: kept.store.life, recovery: { wal: kept.start, from: recoveredBy(kept) } };
      const identity = { ...journalIdentity(config, me), ...versionField(protocolVersion), ...storage };
      const writer = new JournalWriter<T['action']>({ directory, identity, actionText });
      // Earlier releases ignore `recovery`. This mark keeps them from judging the steps against the initial state.
      if (kept?.cameBack === true) writer.mark('recovered', kept.store.recovered.step);
      return E.right(new AuditJournal(writer, kept !== undefined));
    } catch (error) {
      if (error instanceof JournalWriteError) return E.left(osProblem(error, `its journal ${error.message}`));
      throw error;
    }
  }

  /** Call it before the step goes into the WAL. A crash between the two must not leave a step that only the WAL has. */
  append(record: StepRecord<W>): void {
    this.#writer.append(record, !this.#isDurable);
    if (this.#isDurable) this.#writer.flush();
    this.#lastStep = record.step;
  }

  /**
   * Wraps the gate of a durable node, to mark each release before its packets leave. Without the marks, an audit could
   * not tell a step that a crash may undo from an acknowledged one that the disk has lost.
   */
  marking(gate: ReleaseGate, onFailure: (error: Error) => void): ReleaseGate {
    let hasFailed = false;
    const release = (step: number, leave: () => void): void => {
      if (hasFailed) return;
      try {
        this.#writer.mark('released', step);
      } catch (error) {
        if (!(error instanceof JournalWriteError)) throw error;
        hasFailed = true;
        onFailure(error);
        return;
      }
      leave();
    };
    return {
      get full() {
        return gate.full;
      },
      onRoom: (callback) => gate.onRoom(callback),
      hold: (leave, bytes) => {
        const step = this.#lastStep;
        gate.hold(() => release(step, leave), bytes);
      },
    };
  }

  /** The node rejoins without its state, under this incarnation ID. */
  returned(life: number): void {
    this.#writer.returned(life);
  }

  end(why: string): void {
    this.#writer.end(why);
  }
}
