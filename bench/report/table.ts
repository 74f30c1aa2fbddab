/** The rows of the report, and their Markdown. */
import { medianOf } from '../../src/tools/bench/median.js';

/** One measurement of one side. */
export interface Figure {
  readonly value: number;
  /** CPU time of the servers, or of the command, for one operation. */
  readonly cpuMicros?: number | undefined;
  readonly p99Ms?: number | undefined;
}

/** Ironkeel and its peer, measured one after the other. */
export interface Pair {
  readonly ours: Figure;
  readonly peer: Figure;
}

/** What a row measures. A rate should be high, and everything else low. */
export interface Row {
  readonly title: string;
  readonly peer: string;
  readonly unit: '/s' | 'µs' | 'ms' | 's' | 'MB';
}

/** The 99th percentile. */
export const p99Of = (values: readonly number[]): number | undefined =>
  Float64Array.from(values).sort()[Math.floor(0.99 * values.length)];

/** A number with three significant digits. */
export const rounded = (n: number): string => Number(n.toPrecision(3)).toLocaleString('en-US');

const cpuText = (micros: number): string => {
  if (micros >= 1e6) return `${rounded(micros / 1e6)} s`;
  return micros >= 1e3 ? `${rounded(micros / 1e3)} ms` : `${rounded(micros)} µs`;
};

const figureText = (figures: readonly Figure[], unit: Row['unit']): string => {
  const value = `${rounded(medianOf(figures.map((figure) => figure.value)))}${unit === '/s' ? '' : ' '}${unit}`;
  const cpu = figures.flatMap(({ cpuMicros }) => cpuMicros ?? []);
  const p99 = figures.flatMap(({ p99Ms }) => p99Ms ?? []);
  const latency = p99.length === 0 ? '' : `, p99 ${rounded(medianOf(p99))} ms`;
  return cpu.length === 0 ? value : `${value} (${cpuText(medianOf(cpu))})${latency}`;
};

/** A Markdown table. The first of `lines` is its head. */
export const markdownTable = ([head = [], ...body]: readonly (readonly string[])[]): string => {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`.replaceAll('  ', ' ');
  return [line(head), `|${'---|'.repeat(head.length)}`, ...body.map(line)].join('\n');
};

/**
 * The medians of each row. Its ratio is the median of the rounds' ratios, which drifting machine speed affects least.
 */
export const comparisonTable = (rounds: ReadonlyMap<Row, readonly Pair[]>): string =>
  markdownTable([
    ['Measurement', 'Ironkeel (CPU time)', 'Peer (CPU time)', 'Ratio (range)'],
    ...[...rounds].map(([row, pairs]) => {
      const ratios = pairs.map(({ ours, peer }) => ours.value / peer.value);
      const range = `${rounded(Math.min(...ratios))}–${rounded(Math.max(...ratios))}`;
      const side = (name: keyof Pair): string =>
        figureText(
          pairs.map((pair) => pair[name]),
          row.unit,
        );
      const ratio = medianOf(ratios);
      return [
        row.title,
        side('ours'),
        `${row.peer}: ${side('peer')}`,
        pairs.length > 1 ? `${rounded(ratio)} (${range})` : rounded(ratio),
      ];
    }),
  ]);

/** `page` with `text` between the two comments that mark the part `name`. Throws if they are missing. */
export const withPart = (page: string, name: string, text: string): string => {
  const [opening, closing] = [`<!-- bench:report ${name} -->`, `<!-- end of ${name} -->`];
  const start = page.indexOf(opening);
  const end = page.indexOf(closing, start);
  if (start < 0 || end < 0) throw new Error(`the page needs the lines "${opening}" and "${closing}"`);
  return `${page.slice(0, start)}${opening}\n${text}\n${page.slice(end)}`;
};
