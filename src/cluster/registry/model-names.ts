/** The full name of a model is `SYSTEM/MODEL`. This file loads no system, because the plant loader needs it first. */
import { systemNames } from './systems.js';

/** The bare model names of 0.1.0, by system. They keep their meaning when another system has a model of that name. */
const pinned: Readonly<Record<string, readonly string[]>> = {
  ironrsm: ['ironrsm', 'age', 'members', 'acceptor-crashes', 'sessions'],
  ironkv: ['ironkv', 'ironkv-sessions', 'ironkv-age'],
  lock: ['lock', 'lock-crashes'],
  lockserv: ['lockserv'],
  'lockserv-seqnum': ['lockserv-seqnum'],
  'primary-backup': ['primary-backup'],
};

/** The full name of `name` if it is one of the pinned bare names, otherwise `name`. */
export const unpinned = (name: string): string => {
  const system = Object.keys(pinned).find((owner) => pinned[owner]?.includes(name));
  return system === undefined ? name : `${system}/${name}`;
};

/** The two parts of a full name; `undefined` if `name` does not begin with the name of a system and a slash. */
export const splitModelName = (name: string): { readonly system: string; readonly model: string } | undefined => {
  const system = systemNames().find((known) => name.startsWith(`${known}/`));
  return system === undefined ? undefined : { system, model: name.slice(system.length + 1) };
};
