/** Keeps the snapshots that a server sends or receives out of its checkpoints. */
import type { WithRaft } from '../protocol/core.js';

/** For `stored.transfers`. The action `reboot` drops both snapshots too, in every version. */
export const snapshotTransfers = {
  without: <S extends WithRaft>(s: S): S =>
    s.raft.inbound === null && s.raft.outbound === null
      ? s
      : { ...s, raft: { ...s.raft, inbound: null, outbound: null } },
};

/** The part `stored` of a server whose fields `fixed` come from its constants. */
export const storedServer = (fixed: readonly unknown[]) => ({
  strip: (s: WithRaft): unknown => Object.fromEntries(Object.entries(s).filter(([name]) => !fixed.includes(name))),
  restore: <S extends WithRaft>(initial: S, stripped: unknown): S => ({ ...initial, ...(stripped as object) }),
  transfers: snapshotTransfers,
});
