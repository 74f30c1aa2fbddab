/**
 * Changes a node's key in three steps: all nodes accept the new key, then they use it, and then they refuse the old
 * one. Nodes reload one after another, and any two neighboring steps work together.
 */
import { keyPathOf, newKey, publicKeyOf } from '../config/credentials.js';
import type { Site } from '../config/site.js';
import { quotedValues, withEntry } from '../config/yaml-edits.js';
import { editConfig, notChanging, refused, type Step, supersede, unfinished, writtenAt } from './change.js';

/** The node's listed keys, of which it uses the first, and the lines of its key file, of which the first is newest. */
const stateOf = (site: Site, id: string) => {
  const index = (writtenAt(site, ['nodes']) as readonly { readonly id: string }[]).findIndex((node) => node.id === id);
  const entry = ['nodes', index, 'key'];
  const listed = [writtenAt(site, entry)].flat() as readonly string[];
  const file = keyPathOf(site.deployment, id);
  const lines = site.files.has(file) ? site.files.textOf(file).trim().split('\n') : [];
  const own = lines.filter((line) => listed.includes(publicKeyOf(line) ?? ''));
  const list = (keys: readonly string[]): void =>
    editConfig(site, (text) => withEntry(text, entry, quotedValues(keys)));
  return { listed, file, own, list };
};

/** The subcommand that continues the change of a node's key; `undefined` if no change has begun. */
export const nextForNodeKey = (site: Site, id: string): Step['next'] => {
  const { listed, own } = stateOf(site, id);
  if (listed.length === 1) return undefined;
  return publicKeyOf(own[0] ?? '') === listed[0] ? 'retire' : 'switch';
};

const stateBefore = (site: Site, id: string, step: Step['next']): ReturnType<typeof stateOf> => {
  const state = stateOf(site, id);
  if (state.own.length !== state.listed.length)
    throw refused(`${state.file} lacks a secret key of node ${id}. Copy that file here from the node's machine`);
  const next = nextForNodeKey(site, id);
  if (next === step) return state;
  throw next === undefined ? notChanging(`key ${id}`) : unfinished(`key ${id}`, next);
};

export const renewNodeKey = (site: Site, id: string): Step => {
  const { listed, file, own, list } = stateBefore(site, id, undefined);
  const key = newKey();
  supersede(site.files, file, `${key.text}${own[0]}\n`, 'secret');
  list([...listed, key.listed]);
  return { done: `Added a second key for node ${id}, which is not used yet.`, ofNodes: [[id, file]], next: 'switch' };
};

export const switchNodeKey = (site: Site, id: string): Step => {
  const { listed, list } = stateBefore(site, id, 'switch');
  list(listed.toReversed());
  return {
    done: `Node ${id} now uses its new key. The old one stays valid.`,
    afterwards: `give ${site.deployment.config} to every program that uses the client library or the ironkeel command, and to the backup.`,
    next: 'retire',
  };
};

/** A node ignores the keys in its file that are not listed, so the file need not reach it before the reload. */
export const retireNodeKey = (site: Site, id: string): Step => {
  const { listed, file, own, list } = stateBefore(site, id, 'retire');
  list(listed.slice(0, 1));
  site.files.replace(file, `${own[0]}\n`, 'secret');
  return { done: `Only the new key of node ${id} stays valid.` };
};
