/** What the runtime of a `raft(api)` node sees of its service. The host and the protocol name these fields alike. */

import type { Packet } from '../../../src/protocol/index.js';
import type { Applied } from '../protocol/machine.js';
import type { Executable, MachineMessage, Usage } from '../shared/machine.js';

/** The `memory` of a node's health. Only a service has a quota. */
export const memoryHealth = (executable: Executable<unknown>, usage: Usage | undefined) => {
  if (usage === undefined || !('api' in executable)) return undefined;
  const { history: _, ...memory } = usage;
  return { memory };
};

/** A server that follows a leader only redirects requests, so it need not screen them. */
export const runningService = <A>(
  { serviceLimits }: Executable<A>,
  { app, time, count }: Pick<Applied<A>, 'app' | 'time' | 'count'>,
  { role }: { readonly role: string },
) => ({
  replica: { position: count, timeMs: time, state: app },
  screen: (packet: Packet<MachineMessage>, rehearser?: object) =>
    role === 'follower' ? undefined : serviceLimits?.screen(app, packet, rehearser),
});
