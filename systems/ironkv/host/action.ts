/**
 * The records with which the host reports the protocol actions that it takes. The judge (the runtime refinement
 * checker) uses them only to choose which protocol steps to compare with, so a wrong record can only cause a false
 * alarm.
 */
import type { ActionRecord } from '../../../src/host/action-record.js';
import type { KvMessage } from '../shared/messages.js';

/** Each of these actions consumes the packets of the same name. `ignore` consumes kinds that a host does not handle. */
const takers = ['request', 'open', 'shard', 'takeBack', 'member', 'deliver', 'ack', 'upgrade'] as const;

/**
 * One recorded action. Its witness is the argument that the host chose for it, if any: the loads and counters for
 * `answerStatus`, a position in `moves` for `delegate` and `inform`, a key for `bury`, a list of keys for
 * `dropVersions`, and otherwise a peer's index.
 */
export type KvAction = ActionRecord<
  | (typeof takers)[number]
  | 'ignore'
  | 'answerStatus'
  | 'delegate'
  | 'inform'
  | 'settle'
  | 'introduce'
  | 'announce'
  | 'farewell'
  | 'resend'
  | 'expire'
  | 'bury'
  | 'tick'
  | 'wake'
  | 'dropVersions'
  | 'keySnapshot'
  | 'endSnapshots'
>;

/** The record of `expire`, which has no witness. */
export const expireAction: KvAction = { action: 'expire' };

/** The record of `tick`, in which the host saves its clock reading so that it can detect a later clock leap. */
export const tickAction: KvAction = { action: 'tick' };

/** The record of `wake`, which replaces `tick` if at least `tickPeriodMs` has passed since the last tick. */
export const wakeAction: KvAction = { action: 'wake' };

/** The record of `endSnapshots`, which has no witness. */
export const endSnapshotsAction: KvAction = { action: 'endSnapshots' };

/** Caches the records of packet actions without a witness, to avoid an allocation per packet. */
export class TakenPackets {
  readonly #made = new Map<KvMessage['tag'], KvAction[]>();

  /** The record for consuming the step's packet at `index`, whose kind is `tag`. */
  at(tag: KvMessage['tag'], index: number): KvAction {
    let ofKind = this.#made.get(tag);
    if (ofKind === undefined) {
      ofKind = [];
      this.#made.set(tag, ofKind);
    }
    let action = ofKind[index];
    if (action === undefined) {
      action = { action: takers.find((taker) => taker === tag) ?? 'ignore', index };
      ofKind[index] = action;
    }
    return action;
  }
}
