/** Two clusters that differ in one setting take turns under one client, so that a busy machine is as busy for both. */
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { comparisonTable, type Figure, type Pair, type Row } from './table.js';

/** A cluster, and its `i`th write. */
export interface Side {
  readonly cluster: ProcessCluster;
  write(i: number): Promise<unknown>;
}

/** The nodes' CPU time for one write, in ms. */
const cpuTimeOf = async ({ cluster, write }: Side, inFlight: number, count: number): Promise<Figure> => {
  const before = await cluster.totals();
  let left = count;
  const loop = async (): Promise<void> => {
    while (left-- > 0) await write(left);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return { value: ((await cluster.totals()).cpuMs - before.cpuMs) / count };
};

/** A table of the CPU time of a write with a setting and `without` it. Each side goes first in every other round. */
export const compareInTurns = async (ours: Side, without: Side, rounds: number): Promise<string> => {
  const rows = new Map<Row, Pair[]>();
  for (const [inFlight, count] of [
    [64, 2500],
    [1, 250],
  ] as const) {
    const measure = (side: Side): Promise<Figure> => cpuTimeOf(side, inFlight, count);
    for (const side of [ours, without]) await cpuTimeOf(side, inFlight, 5 * count);
    const pairs: Pair[] = [];
    for (let round = 0; round < rounds; round++)
      pairs.push(
        round % 2 === 0
          ? { ours: await measure(ours), peer: await measure(without) }
          : { peer: await measure(without), ours: await measure(ours) },
      );
    rows.set({ title: `${inFlight} in flight`, peer: 'Without', unit: 'ms' }, pairs);
  }
  return comparisonTable(rows);
};
