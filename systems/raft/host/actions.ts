/** The action records of the core (README.md, "Actions"). They are made once, so that recording allocates nothing. */
import type { ActionRecord } from '../../../src/host/index.js';

export const actions = {
  campaign: { action: 'campaign' },
  becomeLeader: { action: 'becomeLeader' },
  timeout: { action: 'timeout' },
  install: { action: 'install' },
  commit: { action: 'commit' },
  canvass: { action: 'canvass' },
  abdicate: { action: 'abdicate' },
  urge: { action: 'urge' },
  checkQuorum: { action: 'checkQuorum' },
  heartbeat: { action: 'heartbeat' },
  takeSnapshot: { action: 'takeSnapshot' },
} as const;

/** The records of an action that consumes a packet, by the packet's index in its step. */
export const consuming = (action: string): ((index: number) => ActionRecord) => {
  const made: ActionRecord[] = [];
  return (index) => {
    made[index] ??= { action, index };
    return made[index] as ActionRecord;
  };
};
