/** The spec: leases have the fencing tokens 1, 2, 3 and so on, and each token has one owner. */
import { type EndPoint, holds, O, type Service, violated } from 'ironkeel/protocol';
import type { Message } from './messages.js';

/** The state lists the owner of each token. A step gives the next token to a worker. */
export const leaseService = (grantor: EndPoint): Service<readonly EndPoint[], EndPoint, Message> => ({
  name: 'lease',
  init: [],
  next: (owners, worker) => O.some([...owners, worker]),
  justifies: (owners, { source, target, message }) => {
    // Any address can send a grant. The spec promises nothing about such a forged packet.
    if (source !== grantor || message.tag !== 'grant') return holds;
    return owners[message.token - 1] === target
      ? holds
      : violated('TOKEN_OF_ANOTHER', 'a worker receives only its own token', { worker: target, token: message.token });
  },
  asked: (worker, sent) =>
    sent.from(worker).length > 0 ? holds : violated('TOKEN_UNASKED', 'every token was requested', { worker }),
});
