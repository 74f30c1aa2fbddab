/** The space-time diagram. Only the rows in view are drawn, so its cost does not depend on the length of the trace. */
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { TraceView } from '../../src/web/viewer-model.js';
import { clamp, classes, cut, useViewport } from '../shared/page.js';
import { numberOf } from './numbers.js';
import { lowerBound, type Stepping } from './stepping.js';

const gutter = 64;
const headHeight = 44;
const arrowsMax = 1_500;

/** The arrows of the selected step. Each has a label, which must find a place between the others. */
const nearArrowsMax = 24;

/** Of more arrows that meet at one place, only those of the selected step are labelled. */
const labelledTiersMax = 3;

/** Browsers cut off larger elements. */
const heightMax = 16_000_000;

/** Where things are, relative to the top of the visible rows. */
interface Frame {
  readonly view: TraceView;
  readonly selected: number;
  readonly rowHeight: number;
  readonly laneWidth: number;
  readonly height: number;
  /** The row of each step, or -1 if it is hidden. */
  readonly rowOf: Int32Array;
  readonly x: (lane: number) => number;
  readonly y: (row: number) => number;
}

const radiusOf = (rowHeight: number): number => clamp(rowHeight / 6, 1.5, 7);

const labelHeight = 12;

/** Returns the height for a label, which it moves up until it is clear of the earlier ones. */
type Place = (x: number, y: number) => number;

const newPlace = (laneWidth: number): Place => {
  const taken: { readonly x: number; readonly y: number }[] = [];
  return (x, wanted) => {
    let y = wanted;
    while (taken.some((other) => Math.abs(other.x - x) < laneWidth / 2 && Math.abs(other.y - y) < labelHeight)) y -= 3;
    taken.push({ x, y });
    return y;
  };
};

/** An end that is hidden or not in the trace is drawn as a dashed stub, close to the other end. */
const arrowOf = (frame: Frame, index: number, tier: number, isNear: boolean, place: Place): VNode => {
  const { view, selected, rowHeight, rowOf, x, y } = frame;
  const of = (column: keyof TraceView['arrows']): number => view.arrows[column][index] as number;
  const [from, to] = [rowOf[of('from')] ?? -1, rowOf[of('to')] ?? -1];
  const isLost = of('lost') === 1;
  const x1 = x(of('fromLane'));
  // A lost packet ends short of its target.
  const x2 = x(of('toLane')) - (isLost ? Math.sign(of('toLane') - of('fromLane')) * frame.laneWidth * 0.15 : 0);
  const [y1, y2] = [from < 0 ? y(to - 0.4) : y(from), to < 0 ? y(from + 0.4) : y(to)];
  const isStub = from < 0 || to < 0;
  // A straight arrow across a lane could run through another step and cover that step's arrow, so it is bent.
  const bend = isStub || Math.abs(of('fromLane') - of('toLane')) < 2 ? 0 : Math.min(rowHeight, (y2 - y1) / 2);
  const bendX = (x1 + x2) / 2;
  const bendY = (y1 + y2) / 2 - bend;
  const along = (t: number, start: number, middle: number, end: number): number =>
    (1 - t) ** 2 * start + 2 * t * (1 - t) * middle + t ** 2 * end;
  const gap = (to < 0 ? 1 : radiusOf(rowHeight) + 2) / (Math.hypot(x2 - bendX, y2 - bendY) || 1);
  // The label stays near the end that the reader is looking at.
  const share = Math.min(0.5, (frame.laneWidth * 0.55) / (Math.hypot(x2 - x1, y2 - y1) || 1));
  const atSender = to < 0 || (of('from') === selected && y2 > frame.height);
  const labelAt = atSender ? share : 1 - share;
  const count = of('count') > 1 ? ` ×${of('count')}` : '';
  return (
    <g key={index} class={classes('arrow', isStub && 'stub', isNear && 'near', isLost && 'lost')}>
      <path
        d={`M${x1} ${y1}Q${bendX} ${bendY} ${x2 - (x2 - bendX) * gap} ${y2 - (y2 - bendY) * gap}`}
        marker-end={rowHeight >= 16 && !isLost ? `url(#${isNear ? 'near' : 'head'})` : undefined}
      />
      {isLost && <path class="cross" d={`M${x2 - 4} ${y2 - 4}l8 8m0-8l-8 8`} />}
      {(isNear || (rowHeight >= 44 && tier < labelledTiersMax && (to >= 0 || isLost))) && (
        <text
          x={along(labelAt, x1, bendX, x2)}
          y={place(along(labelAt, x1, bendX, x2), along(labelAt, y1, bendY, y2) + (isLost ? 16 : -4))}
        >
          {cut(view.labels[of('label')] ?? '', 32) + count}
        </text>
      )}
    </g>
  );
};

const arrowsIn = (frame: Frame, first: number, last: number): readonly VNode[] => {
  const { view, rowOf, selected } = frame;
  const { from, to, fromLane, toLane, lost } = view.arrows;
  const [far, near]: [VNode[], VNode[]] = [[], []];
  const place = newPlace(frame.laneWidth);
  const tiers = new Map<string, number>();
  for (let i = 0; i < from.length; i++) {
    const [a, b] = [rowOf[from[i] as number] ?? -1, rowOf[to[i] as number] ?? -1];
    const isLost = lost[i] === 1;
    const isNear = (from[i] === selected || to[i] === selected) && (isLost || near.length < nearArrowsMax);
    const hasEndInView = (a >= first && a <= last) || (b >= first && b <= last);
    if ((a < 0 && b < 0) || !(isNear || (hasEndInView && (isLost || far.length < arrowsMax)))) continue;
    const end = `${b < 0 ? `s${a}` : b} ${(fromLane[i] as number) < (toLane[i] as number)}`;
    const tier = tiers.get(end) ?? 0;
    tiers.set(end, tier + 1);
    (isNear ? near : far).push(arrowOf(frame, i, tier, isNear, place));
  }
  return [...far, ...near];
};

const Step = ({ frame, at }: { readonly frame: Frame; readonly at: number }): VNode => {
  const { view, selected, rowHeight, laneWidth, rowOf } = frame;
  const lane = view.steps.lane[at] as number;
  const label = view.labels[view.steps.label[at] as number] ?? '';
  const [x, y] = [frame.x(lane), frame.y(rowOf[at] as number)];
  const fails = at === view.failing;
  const repeats = at >= (view.loopFrom ?? Infinity);
  const number = numberOf(view, at);
  const radius = radiusOf(rowHeight) + (fails ? 2 : 0);
  const room = Math.floor(((view.lanes.length - lane - 0.5) * laneWidth + laneWidth * 0.4 - 30) / 6.6);
  return (
    <g class={classes('step', fails && 'fails', view.steps.idle[at] === 1 && 'idle', at === selected && 'selected')}>
      {/* The texts lie outside the option, because its name says in full what they cut short. */}
      <circle
        id={`step-${at}`}
        role="option"
        aria-selected={at === selected}
        aria-label={`Step ${number}, ${view.lanes[lane]?.name}: ${label}${repeats ? ', repeats' : ''}${fails ? ', fails' : ''}`}
        cx={x}
        cy={y}
        r={radius}
      />
      {rowHeight >= 16 && (
        <text x={x + radius + (rowHeight >= 28 ? 14 : 6)} y={y + 4}>
          {cut(label, clamp(room, 8, 48))}
        </text>
      )}
    </g>
  );
};

interface NumbersProps {
  readonly frame: Frame;
  readonly steps: readonly number[];
  /** How far the diagram is scrolled sideways. */
  readonly left: number;
}

/** The step numbers stay at the left edge, above the lanes that scroll past. */
const Numbers = ({ frame: { view, selected, rowHeight, height, rowOf, y }, steps, left }: NumbersProps): VNode => (
  <g class="numbers" transform={`translate(${left})`}>
    {left > 0 && <rect width={gutter} height={height} />}
    {steps
      .filter((at) => rowHeight >= 16 || (rowOf[at] as number) % Math.ceil(40 / rowHeight) === 0)
      .map((at) => (
        <text
          key={at}
          class={classes(at === selected && 'selected', at === view.failing && 'fails')}
          x={gutter - 6}
          y={y(rowOf[at] as number) + 4}
        >
          {at >= (view.loopFrom ?? Infinity) ? `↻ ${numberOf(view, at)}` : numberOf(view, at)}
        </text>
      ))}
  </g>
);

const Lanes = ({ frame }: { readonly frame: Frame }): VNode => (
  <g>
    <defs>
      {['head', 'near'].map((id) => (
        <marker
          key={id}
          id={id}
          viewBox="0 0 8 8"
          refX="7"
          refY="4"
          markerWidth="8"
          markerHeight="8"
          markerUnits="userSpaceOnUse"
          orient="auto"
        >
          <path d="M0 .8 8 4 0 7.200z" />
        </marker>
      ))}
    </defs>
    {frame.view.lanes.map(({ name, isHost }, lane) => (
      <line
        key={name}
        class={classes('lane', isHost && 'host')}
        x1={frame.x(lane)}
        x2={frame.x(lane)}
        y2={frame.height}
      />
    ))}
  </g>
);

const Heads = ({ frame, width }: { readonly frame: Frame; readonly width: number }): VNode => (
  <g class="heads">
    <rect width={width} height={headHeight} />
    {frame.view.lanes.map(({ name, caption }, lane) => (
      <g key={name}>
        <text class="name" x={frame.x(lane)} y={19}>
          {cut(name, Math.floor(frame.laneWidth / 7))}
        </text>
        <text x={frame.x(lane)} y={34}>
          {cut(caption, Math.floor(frame.laneWidth / 6))}
        </text>
      </g>
    ))}
  </g>
);

/** A line above `row`, which is the first after the faults have healed. */
const Heal = ({
  frame,
  row,
  width,
}: {
  readonly frame: Frame;
  readonly row: number;
  readonly width: number;
}): VNode => (
  <g class="heal">
    <line x2={width} y1={frame.y(row - 0.5)} y2={frame.y(row - 0.5)} />
    <text x={width - 6} y={frame.y(row - 0.5) - 4}>
      the faults heal
    </text>
  </g>
);

interface DiagramProps {
  readonly view: TraceView;
  readonly stepping: Stepping;
  readonly rowHeight: number;
}

export const Diagram = ({ view, stepping: { shown, selected, select }, rowHeight: wanted }: DiagramProps): VNode => {
  const ref = useRef<HTMLDivElement>(null);
  const viewport = useViewport(ref);
  const rowHeight = Math.min(wanted, heightMax / shown.length);
  const rowOf = useMemo(() => {
    const rows = new Int32Array(view.steps.lane.length).fill(-1);
    for (const [row, step] of shown.entries()) rows[step] = row;
    return rows;
  }, [view, shown]);
  const laneWidth = clamp((viewport.width - gutter) / (view.lanes.length + 0.4), 112, 320);
  const width = Math.max(viewport.width, Math.floor(gutter + laneWidth * (view.lanes.length + 0.4)));
  const x = (lane: number): number => gutter + laneWidth * (lane + 0.5);
  const y = (row: number): number => headHeight + (row + 0.5) * rowHeight - viewport.top;
  const frame: Frame = { view, selected, rowHeight, laneWidth, height: viewport.height, rowOf, x, y };
  const row = lowerBound(shown, selected);
  const laneX = x(view.steps.lane[selected] as number);
  useLayoutEffect(() => {
    const box = ref.current as HTMLElement;
    const [top, room] = [row * rowHeight, box.clientHeight - headHeight - rowHeight];
    const nearest = clamp(box.scrollTop, top - room + rowHeight, top - rowHeight);
    box.scrollTop = Math.abs(nearest - box.scrollTop) > 2 * rowHeight ? top - room / 2 : nearest;
    box.scrollLeft = clamp(box.scrollLeft, laneX + 110 - box.clientWidth, laneX - 60 - gutter);
  }, [row, rowHeight, laneX]);
  const first = Math.floor(viewport.top / rowHeight);
  const last = Math.ceil((viewport.top + viewport.height) / rowHeight);
  const inView = shown.slice(first, last);
  const band = (step: number | undefined, name: string): VNode | false =>
    inView.includes(step ?? -1) && (
      <rect class={name} y={y((rowOf[step as number] as number) - 0.5)} width={width} height={rowHeight} />
    );
  const onClick = ({ clientY }: MouseEvent): void => {
    const offset = clientY - (ref.current as HTMLElement).getBoundingClientRect().top - headHeight;
    const step = shown[Math.floor((offset + viewport.top) / rowHeight)];
    if (offset >= 0 && step !== undefined) select(step);
  };
  return (
    <div
      ref={ref}
      class="diagram"
      role="listbox"
      tabIndex={0}
      aria-label="Space-time diagram"
      aria-activedescendant={inView.includes(selected) ? `step-${selected}` : undefined}
    >
      <div
        style={{
          width: `${width}px`,
          height: `${Math.max(viewport.height, headHeight + (shown.length + 0.5) * rowHeight)}px`,
        }}
      >
        {/* biome-ignore lint/a11y/noStaticElementInteractions: the list around it handles the keyboard */}
        <svg role="presentation" width={width} height={viewport.height} onClick={onClick}>
          {band(selected, 'selection')}
          {band(view.failing, 'failure')}
          <Lanes frame={frame} />
          {(view.healedFrom ?? -1) >= 0 && (
            <Heal frame={frame} row={lowerBound(shown, view.healedFrom ?? 0)} width={width} />
          )}
          {arrowsIn(frame, first, last)}
          {inView.map((at) => (
            <Step key={at} frame={frame} at={at} />
          ))}
          <Numbers frame={frame} steps={inView} left={viewport.left} />
          <Heads frame={frame} width={width} />
        </svg>
      </div>
    </div>
  );
};
