/** Which messages a limited key may send to IronKV. */
import { isRead } from './shared/commands.js';
import type { KvMessage } from './shared/messages.js';

/** A read-only key may open sessions and read. `version` is no read, because it may store a version for its key. */
export const kvPermits =
  () =>
  (received: { readonly tag: string }, limit: string | readonly string[]): boolean => {
    const message = received as KvMessage;
    if (limit !== 'read') return false;
    if (message.tag !== 'request') return message.tag === 'open';
    return isRead(message.command) && message.command.tag !== 'version';
  };
