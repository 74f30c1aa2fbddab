/**
 * The host's ghost record of what it did: hints from which the judge makes protocol steps. A wrong one can only cause
 * an alarm.
 */
import type { ActionRecord } from '../../../src/host/action-record.js';
import type { KvMessage } from '../shared/messages.js';

/** Each takes the packets of its name; `ignore` those of a kind that has no meaning for a host. */
const takers = ['request', 'open', 'shard', 'takeBack', 'member', 'deliver', 'ack', 'upgrade'] as const;

/**
 * One action of a host, in the order in which it happened. Its witness: of `answerStatus` what the host says of itself
 * besides its state, of `delegate` and `inform` a position in the moves, of `bury` the text of a key, of
 * `dropVersions` a list of them, of all others that have one a host's index.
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

/** The action that carries nothing. */
export const expireAction: KvAction = { action: 'expire' };

/** The host has noted the time, for its TTLs. */
export const tickAction: KvAction = { action: 'tick' };

/** The same, after a second or more without a step. */
export const wakeAction: KvAction = { action: 'wake' };

/** The records of packets taken with nothing left open, each made once: they cost no allocation. */
export class TakenPackets {
  readonly #made = new Map<KvMessage['tag'], KvAction[]>();

  /** The record that the received packet at `index`, of the kind `tag`, was taken. */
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
