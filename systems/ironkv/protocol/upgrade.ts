/** The switch to a later protocol version (README.md, "upgrade"). */
import type { Packet } from '../../../src/spec/packet.js';
import { versionSource } from '../../../src/spec/version-source.js';
import type { Message } from '../shared/messages.js';
import { type Effect, type HostState, versionOf } from './state.js';

/** All hosts support the version. Each switches when it hears so, without waiting for the others. */
export const processUpgrade = (s: HostState, { source, message: { version } }: Packet<Message<'upgrade'>>): Effect => ({
  state: source === versionSource && version > versionOf(s) ? { ...s, protocolVersion: version } : s,
  sends: [],
});
