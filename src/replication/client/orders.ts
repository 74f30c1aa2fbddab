/** What an administrator orders, and what it concludes from the replicas' status; the same on UDP and in simulation. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { MemberChange, MembersTold } from '../../system/member-office.js';
import type { Limits } from '../shared/configuration.js';
import { configurationOf, type Message } from '../shared/messages.js';

/** The members by one replica's status. */
export const toldIn = (status: Message<'status'>, hasAnswered: (member: EndPoint) => boolean): MembersTold => {
  const members = status.members.map(({ address }) => address);
  return {
    configuration: configurationOf(status.view),
    members,
    awaited: status.awaited === null ? [] : [status.awaited.address],
    answered: members.filter(hasAnswered),
    parameters: status.limits,
  };
};

/** The order for `change`, which counts in the configuration that was told, and in no other. */
export const orderFor = (told: MembersTold, { add, remove, parameters }: MemberChange): Message<'change'> => ({
  ...{ tag: 'change', configuration: told.configuration, add, remove },
  limits: parameters === undefined ? null : ({ ...told.parameters, ...parameters } as Limits),
});

/** Whether all is as the order wants it, but that who is added may have to catch up. */
const isFollowed = (now: MembersTold, { add, remove, parameters = {} }: MemberChange): boolean => {
  const known = [...now.members, ...now.awaited];
  const isOut = remove === null || remove === add?.address || !known.includes(remove);
  const isSet = Object.entries(parameters).every(([name, value]) => now.parameters?.[name] === value);
  return (add === null || known.includes(add.address)) && isOut && isSet;
};

/**
 * What became of an order. `open`: its configuration still lasts. `awaited`: who was added does not count yet. `lost`:
 * another change ended its configuration, and it never takes effect. `overtaken`: it is not in force, and several
 * changes were made since, of which it may have been the first.
 */
export type Fate = 'open' | 'awaited' | 'done' | 'lost' | 'overtaken';

/** The fate of `change`, ordered in `configuration`, where the members are as `now` told. */
export const fateOf = (configuration: number, change: MemberChange, now: MembersTold): Fate => {
  if (now.configuration <= configuration) return 'open';
  if (!isFollowed(now, change)) return now.configuration === configuration + 1 ? 'lost' : 'overtaken';
  return change.add === null || now.members.includes(change.add.address) ? 'done' : 'awaited';
};
