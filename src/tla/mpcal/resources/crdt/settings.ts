/**
 * What both sides of a CRDT share (Shapiro et al., SSS 2011). A replica is a table of counts that only grow, and
 * a merge takes the maximum of each count. A counter has one row, with each writer's total. A set has a row for each
 * element: how often each writer has added it, and then how many of each writer's additions have been removed.
 */
import type { Access, Formula, ResourceSetup } from '../../shared/resource.js';
import {
  brief,
  compare,
  type Data,
  DataError,
  elementsOf,
  isRecord,
  mismatch,
  same,
  sequenceOf,
  setOf,
} from '../../values/index.js';
import { participantsOf, peersOf } from '../participants.js';
import { isNat, listOf } from '../payloads.js';
import { durationMsMax } from '../timer/settings.js';

export type Counts = readonly number[];

export interface CrdtSettings {
  readonly isSet: boolean;
  readonly gossipMs: number;
  readonly peers: readonly number[];
  /** The processes that have the resource, in the order of their counts. */
  readonly writers: readonly Data[];
  /** The row of a key that was never written. */
  readonly zeros: Counts;
  /** The values of `cmd` in a write to a set. */
  readonly add: Data;
  readonly remove: Data;
  /** The cells that stand for this node's replica in the spec. */
  readonly cells: readonly Access[];
  /** The spec's own merge of two rows, if the deployment names one. */
  readonly merge: Formula | undefined;
}

export interface CrdtState {
  /** A function from each key to a sequence: the `version` at which the row last changed, and then its counts. */
  readonly rows: Data;
  /** How many changes this replica has had. */
  readonly version: number;
  /** For each of `peers`, the version up to which it has all changes. */
  readonly acked: readonly number[];
  /** The earliest time for the next round of gossip. */
  readonly gossipAtMs: number;
}

export const counterKey = 'count';

/** The most rows in one packet. */
export const batchSizeMax = 256;

export type Row = readonly [key: Data, counts: Counts];

/** Gossip has `rows`, which bring the receiver up to `version`. An acknowledgement has none. */
export interface CrdtMessage {
  readonly version: number;
  readonly rows: readonly Row[];
}

export const encode = ({ version, rows }: CrdtMessage): Data =>
  sequenceOf([version, ...rows.map(([key, counts]) => sequenceOf([key, ...counts]))]);

export const decode = ({ isSet, zeros }: CrdtSettings, payload: Data): CrdtMessage | undefined => {
  const [version, ...encoded] = listOf(payload) ?? [];
  const rows = encoded.flatMap((row): Row[] => {
    const [key, ...counts] = listOf(row) ?? [];
    const isKey = key !== undefined && (isSet || key === counterKey);
    return isKey && counts.length === zeros.length && counts.every(isNat) ? [[key, counts]] : [];
  });
  return isNat(version) && rows.length === encoded.length ? { version, rows } : undefined;
};

/** The position of the process among the writers. Throws a `DataError` if it uses another replica than its own. */
export const writerOf = ({ writers }: CrdtSettings, { use, self, path: [index = self] }: Access): number => {
  if (!same(index, self))
    throw new DataError(
      `process ${brief(self)} uses ${use.parameter}[${brief(index)}]; a process can use only its own replica, ${use.parameter}[self]`,
    );
  return writers.findIndex((writer) => same(writer, self));
};

export const incrementOf = (value: Data): number =>
  isNat(value) ? value : mismatch(value, 'the amount to add to the counter, a natural number');

export const commandOf = ({ add, remove }: CrdtSettings, value: Data): { isAdd: boolean; element: Data } => {
  const { cmd, elem } = isRecord(value) ? value : { cmd: undefined, elem: undefined };
  if (cmd === undefined || elem === undefined || !(same(cmd, add) || same(cmd, remove)))
    return mismatch(value, `[cmd |-> ${brief(add)}, elem |-> ...] or [cmd |-> ${brief(remove)}, elem |-> ...]`);
  return { isAdd: same(cmd, add), element: elem };
};

const checkUses = ({ uses, options }: ResourceSetup): void => {
  for (const { parameter, resource, mapping, indexCount, isPerProcess } of uses) {
    if (mapping === undefined)
      options.refuse(
        undefined,
        `${parameter} has no mapping macro, so the spec treats a write as an assignment; map it with a macro that describes the ${resource}`,
      );
    if (indexCount !== 1 || isPerProcess)
      options.refuse(
        undefined,
        `a ${resource} needs a global variable with one replica for each process; pass one as "ref ${parameter}[_]"`,
      );
  }
};

export const crdtSettings = (setup: ResourceSetup, isSet: boolean): CrdtSettings => {
  checkUses(setup);
  const { options } = setup;
  const participants = participantsOf(setup);
  const writers = elementsOf(setOf(participants.map(({ self }) => self))).toSorted(compare);
  const cells = participants
    .filter(({ node }) => node === setup.node)
    .map(({ use, self }): Access => ({ use, self, path: [self] }));
  return {
    isSet,
    gossipMs: options.number('gossipMs', 50, 1, durationMsMax),
    peers: cells.length === 0 ? [] : peersOf(setup),
    writers,
    zeros: new Array<number>(writers.length * (isSet ? 2 : 1)).fill(0),
    add: options.formula('add', [])?.() ?? 'add',
    remove: options.formula('remove', [])?.() ?? 'remove',
    cells,
    merge: options.formula('merge', ['a', 'b']),
  };
};
