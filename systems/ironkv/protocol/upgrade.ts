/**
 * Handles `upgrade`, with which the node's runtime sets the protocol version or memory quota (README.md, "upgrade").
 */

import { quotaVersion, withLimit } from '../../../src/key-value/quota.js';
import type { Packet } from '../../../src/spec/packet.js';
import { versionSource } from '../../../src/spec/version-source.js';
import type { Message } from '../shared/messages.js';
import { type Effect, type HostState, versionOf } from './state.js';

/** Switches to a version that all hosts support. Each host switches without waiting for the others. */
export const processUpgrade = (s: HostState, { source, message: { version } }: Packet<Message<'upgrade'>>): Effect => ({
  state: source === versionSource && version > versionOf(s) ? { ...s, protocolVersion: version } : s,
  sends: [],
});

/** Sets the memory quota. Returns `undefined` if the message has no `quotaBytes`, and thus is a version switch. */
export const processQuota = (s: HostState, { source, message }: Packet<Message<'upgrade'>>): Effect | undefined => {
  if (message.quotaBytes === undefined) return undefined;
  // Not simulated: runs offer a quota only through the node itself, once its version is active.
  if (source !== versionSource || versionOf(s) < quotaVersion) return { state: s, sends: [] };
  return { state: { ...s, quota: withLimit(s.quota, message.quotaBytes, s.table) }, sends: [] };
};
