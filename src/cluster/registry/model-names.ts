/** The full name of a model is `SYSTEM/MODEL`. This file loads no system, because the plant loader needs it first. */
import { systemNames } from './systems.js';

/** The two parts of a full name; `undefined` if `name` does not begin with the name of a system and a slash. */
export const splitModelName = (name: string): { readonly system: string; readonly model: string } | undefined => {
  const system = systemNames().find((known) => name.startsWith(`${known}/`));
  return system === undefined ? undefined : { system, model: name.slice(system.length + 1) };
};
