/** Line plots for documents and reports, as SVG. */
import { escapeMarkup } from '../../platform/text/quote.js';

export interface Axis {
  /** Includes the unit. */
  readonly label: string;
  /** Whether the scale is logarithmic. All values must then be positive. */
  readonly log?: boolean;
}

/** One line of a plot, which connects its points in order. */
export interface Series {
  readonly name: string;
  readonly points: readonly (readonly [x: number, y: number])[];
}

export interface Plot {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly series: readonly Series[];
}

const [width, height] = [640, 400];
const [left, right, top, bottom] = [64, 24, 56, 48];

/** A colorblind-safe palette (Okabe and Ito, 2008). */
const colours = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00', '#56b4e9'];

/** Rounds `least` up to 1, 2 or 5 times a power of ten. */
const roundStep = (least: number): number => {
  const power = 10 ** Math.floor(Math.log10(least));
  return power * ([1, 2, 5].find((factor) => factor * power >= least * 0.999) ?? 10);
};

/** The tick values of an axis. The first and the last are its ends. */
const marksFor = (values: readonly number[], { log = false }: Axis): readonly number[] => {
  const [low, high] = [Math.min(...values), Math.max(...values)];
  if (!log) {
    const step = roundStep((high || 1) / 5);
    return Array.from({ length: Math.ceil(high / step - 1e-9) + 1 }, (_, i) => i * step);
  }
  const powers: number[] = [];
  for (let exponent = Math.floor(Math.log10(low)); exponent <= Math.ceil(Math.log10(high)); exponent++)
    powers.push(10 ** exponent);
  // A narrow range has too few powers of ten, so add ticks between them.
  const marks = powers.length > 3 ? powers : powers.flatMap((power) => [power, 2 * power, 5 * power]);
  const first = marks.findLastIndex((mark) => mark <= low * 1.001);
  const last = marks.findIndex((mark) => mark >= high * 0.999);
  return marks.slice(first, Math.max(last, first + 1) + 1);
};

/** Abbreviates a number, such as 1200000 to 1.2 M. */
const short = (n: number): string => {
  const [unit, sign] = n >= 1e6 ? [1e6, ' M'] : n >= 1e4 ? [1e3, ' k'] : [1, ''];
  return `${Number((n / unit).toPrecision(3))}${sign}`;
};

/** Returns a function that maps axis values to coordinates between `from` and `to`. */
const scaleFor = (marks: readonly number[], { log = false }: Axis, from: number, to: number) => {
  const place = log ? Math.log10 : (n: number): number => n;
  const [low, high] = [place(marks[0] as number), place(marks.at(-1) as number)];
  return (n: number): number => Number((from + ((place(n) - low) / (high - low)) * (to - from)).toFixed(1));
};

/** Renders a standalone SVG document of 640 by 400. Throws if the plot has no points. */
export const svgOf = ({ title, x, y, series }: Plot): string => {
  const points = series.flatMap((one) => one.points);
  if (points.length === 0) throw new Error('a plot needs at least one point');
  const xMarks = marksFor(
    points.map(([n]) => n),
    x,
  );
  const yMarks = marksFor(
    points.map(([, n]) => n),
    y,
  );
  const across = scaleFor(xMarks, x, left, width - right);
  const up = scaleFor(yMarks, y, height - bottom, top);
  const text = (at: string, words: string): string => `<text ${at}>${escapeMarkup(words)}</text>`;
  const grid = [
    ...xMarks.map((n) => `<path d="M${across(n)} ${top}V${height - bottom}"/>`),
    ...yMarks.map((n) => `<path d="M${left} ${up(n)}H${width - right}"/>`),
  ];
  const numbers = [
    ...xMarks.map((n) => text(`x="${across(n)}" y="${height - bottom + 16}" text-anchor="middle"`, short(n))),
    ...yMarks.map((n) => text(`x="${left - 6}" y="${up(n) + 4}" text-anchor="end"`, short(n))),
  ];
  const lines = series.map((one, i) => {
    const colour = colours[i % colours.length];
    const placed = one.points.map(([px, py]) => [across(px), up(py)] as const);
    const dots = placed.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3"/>`).join('');
    const legend = text(`x="${left + i * Math.floor((width - left) / series.length)}" y="44"`, `● ${one.name}`);
    return `<g fill="${colour}"><polyline fill="none" stroke="${colour}" stroke-width="2" points="${placed.join(' ')}"/>${dots}${legend}</g>`;
  });
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12">`,
    `<title>${escapeMarkup(title)}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    text(`x="${left}" y="22" font-size="15"`, title),
    `<g stroke="#ddd">${grid.join('')}</g>`,
    ...numbers,
    text(`x="${(left + width - right) / 2}" y="${height - 8}" text-anchor="middle"`, x.label),
    text(`transform="translate(14 ${(top + height - bottom) / 2}) rotate(-90)" text-anchor="middle"`, y.label),
    ...lines,
    '</svg>',
  ].join('\n')}\n`;
};
