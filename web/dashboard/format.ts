/** Figures as short text. A missing figure is a dash. */
import type { Amount, NodeView } from '../../src/tools/status/cluster-view.js';
import { formatCount } from '../shared/page.js';

const orDash =
  <A>(format: (value: A) => string) =>
  (value: A | undefined): string =>
    value === undefined ? '–' : format(value);

const twoDigits = (value: number): string => (value >= 10 ? formatCount(value) : String(Number(value.toPrecision(2))));

export const count = orDash(formatCount);

export const milliseconds = orDash((ms: number) => (ms >= 1000 ? `${twoDigits(ms / 1000)} s` : `${twoDigits(ms)} ms`));

export const bytes = orDash((size: number) => {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(size, 1)) / 10));
  return `${twoDigits(size / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
});

export const fill = ({ usedBytes, limitBytes }: NonNullable<NodeView['quota']>): string =>
  `${Math.floor((100 * usedBytes) / limitBytes)} % of ${bytes(limitBytes)}`;

export const amount = orDash(({ value, unit }: Amount) => {
  if (unit === 'bytes') return bytes(value);
  return `${formatCount(value)} ${value === 1 ? unit.replace(/ies$/, 'y').replace(/(?<=ch|sh|x)es$|s$/, '') : unit}`;
});

export const timeOfDay = (timeMs: number): string => new Date(timeMs).toLocaleTimeString('en-GB');
