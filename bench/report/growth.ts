/** How the costs of one durable node grow with its keys, beside Redis. */
import { svgOf } from '../../src/cli/output/plot.js';
import { type LargeStore, measureLargeStore } from './large-store.js';
import { ironkeelServer, measureSets, type RespServer, redisServer, using } from './resp-servers.js';
import { type Figure, markdownTable, rounded } from './table.js';

interface Costs extends LargeStore {
  readonly sets: Figure;
}

/** Both servers at one size. */
export interface Size {
  readonly keys: number;
  readonly ours: Costs;
  readonly peer: Costs;
}

const quantities = [
  { name: 'load', title: 'CPU time per loaded key', unit: 'µs', of: ({ load }: Costs) => load.cpuMicros ?? 0 },
  { name: 'request', title: 'CPU time per SET', unit: 'µs', of: ({ sets }: Costs) => sets.cpuMicros ?? 0 },
  { name: 'memory', title: 'Resident memory', unit: 'MB', of: ({ memory }: Costs) => memory.value },
  { name: 'restart', title: 'Restart', unit: 's', of: ({ restart }: Costs) => restart.value },
] as const;

/** Measures IronRSM and Redis with this many keys. */
export const measureSize = async (keys: number): Promise<Size> => {
  const costsOf = async (server: RespServer): Promise<Costs> => ({
    ...(await measureLargeStore(server, keys)),
    sets: await measureSets(server, { requests: 40_000, keys }),
  });
  const ours = await using(ironkeelServer('ironrsm', true), costsOf);
  return { keys, ours, peer: await using(redisServer(true), costsOf) };
};

/** One row for each size. */
export const growthTable = (sizes: readonly Size[]): string =>
  markdownTable([
    ['Keys', ...quantities.map(({ title }) => `${title} (Redis)`)],
    ...sizes.map(({ keys, ours, peer }) => [
      keys.toLocaleString('en-US'),
      ...quantities.map(({ unit, of }) => `${rounded(of(ours))} ${unit} (${rounded(of(peer))})`),
    ]),
  ]);

/** One plot for each quantity. */
export const growthPlots = (sizes: readonly Size[]): readonly { readonly file: string; readonly svg: string }[] =>
  quantities.map(({ name, title, unit, of }) => ({
    file: `growth-${name}.svg`,
    svg: svgOf({
      title: `${title}, one durable node`,
      x: { label: 'keys with 128-byte values' },
      y: { label: unit },
      series: [
        { name: 'IronRSM', points: sizes.map(({ keys, ours }) => [keys, of(ours)] as const) },
        { name: 'Redis', points: sizes.map(({ keys, peer }) => [keys, of(peer)] as const) },
      ],
    }),
  }));
