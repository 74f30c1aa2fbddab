/** The table of `bench -- wide`, and its verdict. */
import { markdownTable, rounded } from '../report/table.js';
import { type Cost, outgrowsInput } from './measure.js';

/** A feature's cost through one interface of one store. */
export interface Result extends Cost {
  readonly api: string;
  readonly store: string;
}

/** One sentence for each result whose cost grows faster than its input. */
export const outgrown = (results: readonly Result[]): readonly string[] =>
  results.filter(outgrowsInput).map(({ api, store, name, sizes, unit, isInput, cpuMs }) => {
    const growth = cpuMs[1] / cpuMs[0];
    const sizeGrowth = sizes[1] / sizes[0];
    const cause = `${rounded(sizeGrowth)} times the ${unit}${isInput ? '' : ', although its input is the same'}`;
    return `${api}, ${name} on ${store} costs ${rounded(growth)} times as much with ${cause}.`;
  });

/** One row for each feature, and one column for each store. */
export const costTable = (results: readonly Result[]): string => {
  const stores = [...new Set(results.map(({ store }) => store))];
  const titleOf = ({ api, name }: Result): string => `${api}, ${name}`;
  const rows = [...new Map(results.map((result) => [titleOf(result), result]))].map(([title, { sizes, unit }]) => {
    const cellOf = (store: string): string => {
      const result = results.find((one) => titleOf(one) === title && one.store === store);
      return result?.cpuMs.map((ms) => rounded(Number(ms.toPrecision(2)))).join(' / ') ?? '';
    };
    return [title, `${sizes.map(rounded).join(' / ')} ${unit}`, ...stores.map(cellOf)];
  });
  return markdownTable([['CPU ms of one operation', 'Sizes', ...stores], ...rows]);
};
