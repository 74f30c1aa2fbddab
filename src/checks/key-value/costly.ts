/** Short transactions that would create more than the budget of a request, and the model's check of their refusal. */
import type { Command, Write } from '../../key-value/commands.js';

/** As the manual states it. */
const budgetBytes = 32 * 2 ** 20;

/** No other command uses this key. */
export const costlyKey: Uint8Array = Buffer.from('costly');

/** Creates a value of the greatest length and deletes it, so that no quota refuses it and the key stays absent. */
export const costlyCommands = (valueBytesMax: number): readonly Write[] =>
  Array.from({ length: Math.floor(budgetBytes / valueBytesMax) + 1 }, (): Write[] => [
    { tag: 'overwrite', key: costlyKey, at: valueBytesMax - 1, value: Uint8Array.of(1) },
    { tag: 'delete', key: costlyKey },
  ]).flat();

/** A per-key history leaves these commands out. They have no effect, and it would have to try all their orders. */
export const areCostly = (commands: readonly Command[]): boolean =>
  commands.length > 0 && commands.every(({ key }) => Buffer.compare(key, costlyKey) === 0);

/** Bounds on what commands may be charged. */
export interface WorkBounds {
  /** The bytes by which they have lengthened values. */
  readonly leastBytes: number;
  /** Twice the length of the value after each command. */
  readonly mostBytes: number;
}

/** Whether a transaction must be refused as over its budget. Between the bounds, the store's `isRefused` holds. */
export const isBeyondBudget = ({ leastBytes, mostBytes }: WorkBounds, isRefused: boolean): boolean =>
  (isRefused ? mostBytes : leastBytes) > budgetBytes;
