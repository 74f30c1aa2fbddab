/** What both sides of a channel share. */
import type { Access, ResourceSetup } from '../../shared/resource.js';
import { apply, type Data, isSequence, itemsOf, mismatch, textOf } from '../../values/index.js';

/** The queues that have been used, oldest item first, by `keyOf` their access. */
export type ChannelState = Readonly<Record<string, readonly Data[]>>;

export interface ChannelSettings {
  keyOf(access: Access): string;
  /** The items that the spec puts in a queue at the start. */
  initial(access: Access): readonly Data[];
  /** The length at which a write blocks: that at which the macro does, if it is bounded. */
  lengthMax(access: Access): number;
}

const lengthMax = 4096;

const pathOf = ({ use, self, path }: Access): readonly Data[] => (use.isPerProcess ? [self, ...path] : path);

export const settingsOf = (setup: ResourceSetup): ChannelSettings => {
  const initial = (access: Access): readonly Data[] => {
    const cell = pathOf(access).reduce(apply, setup.initial(access.use));
    return isSequence(cell)
      ? itemsOf(cell)
      : mismatch(cell, `a sequence as the initial value of the channel ${setup.name}`);
  };
  return {
    keyOf: (access) => textOf(pathOf(access)),
    initial,
    lengthMax: (access) => initial(access).length + setup.capacityOf(access, lengthMax),
  };
};
