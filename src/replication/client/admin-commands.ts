/** Builds admin commands and derives their outcomes from replica status. The CLI and the simulator share this code. */

import type { MemberChange, MembershipView } from '../../operations/admin/membership-admin.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Limits } from '../shared/configuration.js';
import { configurationOf, type Message } from '../shared/messages.js';

/** The membership according to one replica's status. */
export const membershipIn = (status: Message<'status'>, hasAnswered: (member: EndPoint) => boolean): MembershipView => {
  const members = status.members.map(({ address }) => address);
  return {
    configuration: configurationOf(status.view),
    members,
    awaited: status.awaited === null ? [] : [status.awaited.address],
    answered: members.filter(hasAnswered),
    parameters: status.limits,
  };
};

/** The admin command for `change`. It is valid only in the configuration that `told` reports. */
export const orderFor = (told: MembershipView, { add, remove, parameters }: MemberChange): Message<'change'> => ({
  ...{ tag: 'change', configuration: told.configuration, add, remove },
  limits: parameters === undefined ? null : ({ ...told.parameters, ...parameters } as Limits),
});

/** Whether the change is in effect, except that an added replica may still be catching up. */
const isFollowed = (now: MembershipView, { add, remove, parameters = {} }: MemberChange): boolean => {
  const known = [...now.members, ...now.awaited];
  const isOut = remove === null || remove === add?.address || !known.includes(remove);
  const isSet = Object.entries(parameters).every(([name, value]) => now.parameters?.[name] === value);
  return (add === null || known.includes(add.address)) && isOut && isSet;
};

/**
 * The outcome of an admin command.
 * - `open`: its configuration is still current.
 * - `awaited`: the added replica is not a voting member yet.
 * - `done`: it is in effect.
 * - `lost`: another change ended its configuration, so it will never take effect.
 * - `overtaken`: it is not in effect, but may have been the first of several changes since.
 */
export type Fate = 'open' | 'awaited' | 'done' | 'lost' | 'overtaken';

/** The outcome of `change`, issued in `configuration`, given the membership `now`. */
export const fateOf = (configuration: number, change: MemberChange, now: MembershipView): Fate => {
  if (now.configuration <= configuration) return 'open';
  if (!isFollowed(now, change)) return now.configuration === configuration + 1 ? 'lost' : 'overtaken';
  return change.add === null || now.members.includes(change.add.address) ? 'done' : 'awaited';
};
