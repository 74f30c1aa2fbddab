/** Operations as intervals from call to return, with one row per client. Only those in view are drawn. */
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { OperationView } from '../../src/web/viewer-model.js';
import { clamp, classes, cut, useViewport } from '../shared/page.js';
import { lowerBound, type Stepping } from './stepping.js';

const gutter = 96;
const rowHeight = 64;
const barHeight = 32;

/** An upper bound for the width of a character in a bar. */
const characterWidth = 7.4;

/** Browsers cut off larger elements. */
const widthMax = 16_000_000;

export const statusOf = ({ isUnplaced, isFailed, position, return: end }: OperationView): string => {
  if (isFailed) return 'failed, so it took no effect';
  if (isUnplaced) return 'cannot be placed';
  const place = position === undefined ? 'not in the order' : `number ${position} in the order`;
  return end === undefined ? `outcome unknown, ${place}` : place;
};

/** An operation in columns and rows. `point` is the moment at which it takes effect. */
interface Bar {
  readonly index: number;
  readonly operation: OperationView;
  readonly row: number;
  readonly from: number;
  readonly to: number;
  point?: number;
}

const barsOf = (operations: readonly OperationView[], shown: readonly number[]) => {
  const all = shown.map((index) => ({ index, operation: operations[index] as OperationView }));
  const times = all.flatMap(({ operation: { call, return: end } }) => (end === undefined ? [call] : [call, end]));
  times.sort((a, b) => a - b);
  const clients = [...new Set(all.map(({ operation }) => operation.client))].sort(
    new Intl.Collator('en', { numeric: true }).compare,
  );
  const rows = new Map(clients.map((client, row) => [client, row]));
  const bars = all.map(({ index, operation }): Bar => {
    const [from, to] = [operation.call, operation.return ?? Infinity].map((time) => lowerBound(times, time));
    return { index, operation, row: rows.get(operation.client) as number, from: from as number, to: to as number };
  });
  const order = bars.filter(({ operation }) => operation.position !== undefined);
  order.sort((a, b) => (a.operation.position as number) - (b.operation.position as number));
  // Each point lies after its own call and the previous point, and before the next call or return.
  let point = -1;
  for (const bar of order) {
    point = bar.from > point ? bar.from + 0.15 : point + (Math.floor(point) + 1 - point) / 3;
    bar.point = point;
  }
  return { bars, order, clients, columns: times.length };
};

/** The text in `room` characters. The values matter most: the page shows one key at a time, and most writes succeed. */
const fitted = ({ text, part }: OperationView, room: number): string => {
  if (text.length <= room) return text;
  const withoutKey = part.length > 1 ? text.replace(`(${part}`, '(…') : text;
  return cut(withoutKey.length > room ? withoutKey.replace(/ -> ok$/, '…') : withoutKey, room);
};

interface IntervalProps {
  readonly bar: Bar;
  readonly x: (column: number) => number;
  readonly width: number;
  readonly stepping: Stepping;
}

const Interval = ({ bar: { index, operation, row, from, to, point }, x, width, stepping }: IntervalProps): VNode => {
  const [left, right] = [Math.max(x(from), gutter - 8), Math.min(x(to), width + 8)];
  const top = (row + 0.5) * rowHeight - barHeight / 2;
  const room = Math.floor((right - left - 11) / characterWidth);
  const kind = operation.isUnplaced ? 'fails' : point === undefined ? 'unordered' : 'ordered';
  return (
    <g class={classes('interval', kind, operation.isFailed && 'failed', operation.return === undefined && 'open')}>
      {/* The text lies outside the option, because its name says in full what the text cuts short. */}
      <rect
        id={`operation-${index}`}
        role="option"
        aria-selected={index === stepping.selected}
        aria-label={`${operation.text}, client ${operation.client}, ${statusOf(operation)}`}
        onClick={() => stepping.select(index)}
        x={left}
        y={top}
        width={Math.max(right - left, 2)}
        height={barHeight}
        rx={5}
      >
        <title>{operation.text}</title>
      </rect>
      <svg role="presentation" x={left} y={top} width={Math.max(right - left - 4, 0)} height={barHeight}>
        <text x={7} y={18}>
          {room > 0 && fitted(operation, room)}
        </text>
      </svg>
    </g>
  );
};

/** The line through the moments at which the operations take effect. */
const OrderLine = ({ order, x }: { readonly order: readonly Bar[]; readonly x: (column: number) => number }): VNode => {
  const points = order.map(({ point = 0, row }) => [x(point), (row + 0.5) * rowHeight + barHeight / 2] as const);
  const hasRoom = x(1) - x(0) >= 56;
  return (
    <g>
      <polyline class="order-line" points={points.join(' ')} />
      {points.map(([cx, cy], i) => {
        const position = order[i]?.operation.position ?? 0;
        const isNumbered = hasRoom && position < 100;
        return (
          <g key={position} class="order-point">
            <circle cx={cx} cy={cy} r={isNumbered ? 8 : 4} />
            {isNumbered && (
              <text x={cx} y={cy + 3.5}>
                {position}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
};

interface IntervalsProps {
  readonly operations: readonly OperationView[];
  readonly stepping: Stepping;
  readonly columnWidth: number;
}

export const Intervals = ({ operations, stepping, columnWidth: wanted }: IntervalsProps): VNode => {
  const ref = useRef<HTMLDivElement>(null);
  const { left, width } = useViewport(ref);
  const { shown, selected } = stepping;
  const { bars, order, clients, columns } = useMemo(() => barsOf(operations, shown), [operations, shown]);
  const columnWidth = Math.min(wanted, widthMax / columns);
  const x = (column: number): number => gutter + 12 + column * columnWidth - left;
  const { from, row } = bars[lowerBound(shown, selected)] as Bar;
  useLayoutEffect(() => {
    const box = ref.current as HTMLElement;
    const [start, room] = [from * columnWidth, box.clientWidth - gutter];
    if (start < box.scrollLeft || start > box.scrollLeft + room * 0.75) box.scrollLeft = start - room * 0.55;
    box.scrollTop = clamp(box.scrollTop, (row + 1) * rowHeight - box.clientHeight, row * rowHeight);
  }, [from, row, columnWidth]);
  const inView = bars.filter((bar) => x(bar.to) > gutter && x(bar.from) < width);
  const points = order.map((bar) => bar.point as number);
  const [first, last] = [left, left + width].map((offset) => lowerBound(points, offset / columnWidth)) as [
    number,
    number,
  ];
  const height = clients.length * rowHeight + 8;
  return (
    <div
      ref={ref}
      class="diagram intervals"
      role="listbox"
      tabIndex={0}
      aria-label="Operations"
      aria-activedescendant={inView.some(({ index }) => index === selected) ? `operation-${selected}` : undefined}
    >
      <div style={{ width: `${Math.max(width, gutter + 24 + columns * columnWidth)}px` }}>
        <svg role="presentation" width={width} height={height}>
          {inView.map((bar) => (
            <Interval key={bar.index} bar={bar} x={x} width={width} stepping={stepping} />
          ))}
          <OrderLine order={order.slice(Math.max(0, first - 2), last + 1)} x={x} />
          <g class="heads">
            <rect width={gutter} height={height} />
            {clients.map((client, i) => (
              <text key={client} x={gutter / 2} y={(i + 0.5) * rowHeight + 4}>
                <title>{client}</title>
                {cut(/^\d+$/.test(client) ? `client ${client}` : client, 15)}
              </text>
            ))}
          </g>
        </svg>
      </div>
    </div>
  );
};
