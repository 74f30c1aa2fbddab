/**
 * The host's ghost record of its actions. The judge uses these hints to choose protocol steps, so a wrong hint can only
 * cause a false alarm.
 */
import type { ActionRecord } from '../../../src/host/action-record.js';
import type { KvMessage } from '../shared/messages.js';

/** Each of these actions consumes the packets of the same name. `ignore` consumes kinds that a host does not handle. */
const takers = ['request', 'open', 'shard', 'takeBack', 'member', 'deliver', 'ack', 'upgrade'] as const;

/**
 * One recorded action. Its witness, if any, is the loads and counters for `answerStatus`, a position in `moves` for
 * `delegate` and `inform`, a key text for `bury`, a list of key texts for `dropVersions`, and otherwise a host's index.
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
>;

/** The record of `expire`, which has no witness. */
export const expireAction: KvAction = { action: 'expire' };

/** The host has noted the time, for its TTLs. */
export const tickAction: KvAction = { action: 'tick' };

/** The same, after a second or more without a step. */
export const wakeAction: KvAction = { action: 'wake' };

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
