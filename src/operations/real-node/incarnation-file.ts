/**
 * The marker file that an in-memory node writes when it joins a cluster. After a restart, the marker shows that the
 * node has lost its state, even if no surviving peer can report that (src/node/bootstrap/README.md).
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as t from 'io-ts';
import { E } from '../../spec/prelude.js';

const record = t.type({ cluster: t.string, node: t.string, birth: t.number, life: t.number, since: t.string });

/** The contents of a marker. `birth` is the cluster ID, `life` the incarnation ID, and `since` the time of joining. */
export type IncarnationRecord = t.TypeOf<typeof record>;

/** Reads the marker, or returns `undefined` if it does not exist. Throws on any other read error. */
export const readIncarnation = (path: string): IncarnationRecord | undefined => {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  try {
    const read = record.decode(JSON.parse(text));
    if (E.isRight(read)) return read.right;
  } catch {
    // A marker that a crash truncated still shows that the node joined, so fall through to a placeholder.
  }
  return { cluster: '', node: '', birth: 0, life: 0, since: '' };
};

/** Writes the marker. Throws if that fails. */
export const writeIncarnation = (path: string, life: IncarnationRecord): void =>
  writeFileSync(path, `${JSON.stringify(life)}\n`);

/** Removes the marker if it exists. Throws if that fails. */
export const removeIncarnation = (path: string): void => rmSync(path, { force: true });
