/** The messages of the Lock and Election services. */
import { header, keyValue } from './messages.js';
import { bytes, id, int, key, message } from './protobuf.js';

/** The request of Lock.Lock. */
export const lockRequest = message({ name: [1, key], lease: [2, id] });
/** The response of Lock.Lock. */
export const lockResponse = message({ header, key: [2, key] });
/** The request of Lock.Unlock. */
export const unlockRequest = message({ key: [1, key] });

const leaderKey = message({ name: [1, key], key: [2, key], rev: [3, int], lease: [4, id] });

/** The request of Election.Campaign. */
export const campaignRequest = message({ name: [1, key], lease: [2, id], value: [3, bytes] });
/** The response of Election.Campaign. */
export const campaignResponse = message({ header, leader: [2, leaderKey] });
/** The request of Election.Proclaim. That of Election.Resign has no value. */
export const proclaimRequest = message({ leader: [1, leaderKey], value: [2, bytes] });
/** The request of Election.Leader and Election.Observe. */
export const leaderRequest = message({ name: [1, key] });
/** Their response. */
export const leaderResponse = message({ header, kv: [2, keyValue] });
