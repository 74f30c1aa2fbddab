/** Mailboxes between nodes, and their lengths. */
import type { ResourceKind } from '../../shared/resource.js';
import { MailboxHost } from './host.js';
import { MailboxModel } from './protocol.js';
import { type MailboxState, settingsOf } from './settings.js';

export const mailbox: ResourceKind<MailboxState> = {
  names: ['mailbox', 'length'],
  options: ['delivery', 'owner', 'accepts', 'resendMs', 'windowMax'],
  runsMacros: true,
  readsOwnCells: true,
  create: (setup) => {
    const settings = settingsOf(setup);
    return { host: (io) => new MailboxHost(settings, io), model: new MailboxModel(settings) };
  },
};
