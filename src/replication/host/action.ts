/** The actions that the library's host code records. An engine's protocol has actions of these names. */
import type { ActionRecord } from '../../host/action-record.js';

/** Made once, so that recording allocates nothing. */
export const actions = {
  decide: { action: 'decide' },
  execute: { action: 'execute' },
  catchUp: { action: 'catchUp' },
} as const;

/** `process` consumes a packet. The witness of `tellDigest` is the position and its digest. */
export type ServiceAction = ActionRecord<keyof typeof actions | 'process' | 'tellDigest'>;

// Not simulated: Raft does not call this; other engines do.
/** Memoizes the `process` records by packet index, for received packets or for those sent `toSelf`. */
export const processActions = (toSelf: boolean): ((index: number) => ServiceAction) => {
  const made: ServiceAction[] = [];
  return (index) => {
    made[index] ??= { action: 'process', index, toSelf };
    return made[index] as ServiceAction;
  };
};
