/** Two services beside PostgreSQL, and a service beside `kv`. Five rounds take about nine minutes. */
import { findPostgres } from '../peers/postgres.js';
import type { Report } from './comparisons.js';
import { usingEngine } from './loads.js';
import { usingPostgres } from './services/postgres-side.js';
import { type Access, type MeasureService, usingService } from './services/service-side.js';
import type { Transfers } from './services/transfers.js';
import type { Figure, Row } from './table.js';

const roundSeconds = 5;

/** Each way into a service has code of its own that V8 must compile. */
const warmUpSeconds = { connections: 7, shared: 3, http: 4, kv: 12, postgres: 2 } as const;

const many = { clients: 64, isHot: false };

/** A load, and the title of a row for each way in which the service gets it. */
type Group = readonly [Omit<Transfers, 'seconds'>, Partial<Record<Access, string>>];

const manyTitles = { shared: '64 calls on one connection', connections: '64 connections', http: '64 HTTP connections' };

const groups: Readonly<Record<'bank' | 'ledger', readonly Group[]>> = {
  bank: [
    [many, manyTitles],
    [{ ...many, isHot: true }, { connections: '64 connections, one hot account' }],
    [
      { clients: 1, isHot: false },
      { shared: 'one client', http: 'one HTTP client' },
    ],
  ],
  ledger: [[many, manyTitles]],
};

type Measure = () => Promise<Figure>;

/** Adds rows that share each measurement of their peer. The peer goes first in every other round. */
const addRows = async ({ rounds, record }: Report, rows: ReadonlyMap<Row, Measure>, peer: Measure): Promise<void> => {
  for (let round = 0; round < rounds; round++) {
    const earlier = round % 2 === 1 ? await peer() : undefined;
    const measured = new Map<Row, Figure>();
    for (const [row, measure] of rows) measured.set(row, await measure());
    const figure = earlier ?? (await peer());
    for (const [row, ours] of measured) record(row, { ours, peer: figure });
  }
};

const besidePostgres = (report: Report, name: 'bank' | 'ledger', service: MeasureService): Promise<void> =>
  usingPostgres(name, async (postgres) => {
    await postgres({ ...many, seconds: report.scale * warmUpSeconds.postgres });
    for (const access of ['connections', 'shared', 'http'] as const)
      await service(access, { ...many, seconds: report.scale * warmUpSeconds[access] });
    for (const [shape, titles] of groups[name]) {
      const load = { ...shape, seconds: report.scale * roundSeconds };
      const rows = Object.entries(titles).map(([access, title]): [Row, Measure] => [
        { title: `${name === 'bank' ? 'Bank' : 'Ledger'}, ${title}`, peer: 'PostgreSQL', unit: '/s' },
        () => service(access as Access, load),
      ]);
      await addRows(report, new Map(rows), () => postgres(load));
    }
  });

const besideKv = (report: Report, bank: MeasureService): Promise<void> =>
  usingEngine('ironrsm', {}, async (kv) => {
    const seconds = report.scale * roundSeconds;
    const writes = { op: 'set', clients: many.clients, connections: many.clients, warmUpSeconds: 0.4 } as const;
    await kv({ ...writes, seconds: report.scale * warmUpSeconds.kv });
    const cpuTimeOf = ({ cpuMicros }: Figure): Figure => ({ value: cpuMicros as number });
    const row: Row = { title: 'Bank, 64 connections, CPU time of a write', peer: '`kv`', unit: 'µs' };
    const ours = (): Promise<Figure> => bank('connections', { ...many, seconds }).then(cpuTimeOf);
    await addRows(report, new Map([[row, ours]]), () => kv({ ...writes, seconds }).then(cpuTimeOf));
  });

/** Only the two clusters that take turns are running, because an idle one uses CPU time too. */
export const services = async (report: Report): Promise<void> => {
  findPostgres();
  await usingService('bank', async (bank) => {
    await besidePostgres(report, 'bank', bank);
    await besideKv(report, bank);
  });
  await usingService('ledger', (ledger) => besidePostgres(report, 'ledger', ledger));
};
