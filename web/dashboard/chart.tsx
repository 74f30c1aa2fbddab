/** A small time series, drawn by uPlot. */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import type { EventView } from '../../src/tools/status/cluster-view.js';
import { useViewport } from '../shared/page.js';
import { timeOfDay } from './format.js';

interface ChartProps {
  readonly times: readonly number[];
  /** The first is filled, and the others are dashed. */
  readonly series: readonly (readonly (number | undefined)[])[];
  /** Each is drawn as a vertical line. */
  readonly marks: readonly EventView[];
  readonly format: (value: number | undefined) => string;
}

const height = 104;
const spanMsMin = 30_000;
const font = '11px system-ui, sans-serif';

/** Read at each redraw, so that the chart follows a change of the color scheme. */
const color = (name: string) => (): string => getComputedStyle(document.documentElement).getPropertyValue(name);

const drawMarks = (plot: uPlot, marks: readonly EventView[]): void => {
  const { left, top, width, height: length } = plot.bbox;
  const labeled: number[] = [];
  // Where labels would overlap, that of a refused step wins.
  for (const { timeMs, refusal } of marks.toSorted((a, b) => Number(!a.refusal) - Number(!b.refusal))) {
    const x = plot.valToPos(timeMs, 'x', true);
    if (!(x >= left && x <= left + width)) continue;
    plot.ctx.fillStyle = color(refusal === undefined ? '--bad' : '--warn')();
    plot.ctx.font = `${11 * devicePixelRatio}px system-ui, sans-serif`;
    plot.ctx.textAlign = 'center';
    plot.ctx.textBaseline = 'bottom';
    plot.ctx.fillRect(x, top, devicePixelRatio, length);
    if (labeled.some((other) => Math.abs(other - x) < 34 * devicePixelRatio)) continue;
    labeled.push(x);
    plot.ctx.fillText(refusal === undefined ? 'down' : 'bug', x, top);
  }
};

const optionsOf = (props: () => ChartProps): uPlot.Options => ({
  width: 100,
  height,
  padding: [14, 20, 0, 0],
  legend: { show: false },
  cursor: { show: false },
  scales: {
    x: { time: false, range: (_, min, max) => [Math.min(min ?? 0, (max ?? 0) - spanMsMin), max ?? 0] },
    y: { range: (_, __, max) => [0, (max || 10) * 1.15] },
  },
  axes: [
    {
      font,
      size: 22,
      space: 90,
      incrs: [10, 15, 30, 60, 120, 300, 3600].map((seconds) => seconds * 1000),
      stroke: color('--muted'),
      grid: { show: false },
      ticks: { show: false },
      values: (_, times) => times.map(timeOfDay),
    },
    {
      font,
      size: 56,
      space: 24,
      stroke: color('--muted'),
      grid: { stroke: color('--line'), width: 1 },
      ticks: { show: false },
      values: (_, values) => values.map(props().format),
    },
  ],
  series: [
    {},
    ...props().series.map(
      (_, i): uPlot.Series => ({
        stroke: color('--accent'),
        points: { show: false },
        ...(i === 0 ? { width: 2, fill: color('--accent-soft') } : { width: 1, dash: [4, 3] }),
      }),
    ),
  ],
  hooks: { draw: [(plot) => drawMarks(plot, props().marks)] },
});

export const Chart = (props: ChartProps): VNode => {
  const ref = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const { width } = useViewport(ref);
  useLayoutEffect(() => {
    plot.current = new uPlot(
      optionsOf(() => latest.current),
      [],
      ref.current as HTMLElement,
    );
    return () => plot.current?.destroy();
  }, []);
  useLayoutEffect(() => plot.current?.setSize({ width: Math.max(width, 100), height }), [width]);
  useLayoutEffect(() => {
    plot.current?.setData([[...props.times], ...props.series.map((values) => values.map((value) => value ?? null))]);
  });
  // The figure above the chart has the current value as text.
  return <div ref={ref} class="chart" aria-hidden="true" />;
};
