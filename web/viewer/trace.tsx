/** A trace: the violation, the diagram with its filters, and the selected step. */
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Embedded, TraceView } from '../../src/web/viewer-model.js';
import { clamp, formatCount } from '../shared/page.js';
import { Diagram } from './diagram.js';
import { numberOf, stepNumbered } from './numbers.js';
import { useSearch } from './search.js';
import { StepPanel } from './step.js';
import { KeyHints, Stepper, type Stepping } from './stepping.js';
import { startOf, Violation } from './violation.js';

const rowHeights = [3, 8, 16, 28, 44, 64];

interface Filter {
  readonly text: string;
  readonly hiddenLanes: readonly number[];
  readonly hidesIdle: boolean;
}

const noFilter: Filter = { text: '', hiddenLanes: [], hidesIdle: false };

/** The steps that pass. `found` has those that mention the filter's text. */
const filtered = ({ steps }: TraceView, { hiddenLanes, hidesIdle }: Filter, found?: ReadonlySet<number>): number[] =>
  [...steps.lane.keys()].filter(
    (at) =>
      (found?.has(at) ?? true) &&
      !hiddenLanes.includes(steps.lane[at] as number) &&
      !(hidesIdle && steps.idle[at] === 1),
  );

interface FilterProps {
  readonly view: TraceView;
  readonly filter: Filter;
  readonly setFilter: (filter: Filter) => void;
}

const Filters = ({ view, filter, setFilter }: FilterProps): VNode => {
  const used = useMemo(() => new Set(view.steps.lane), [view]);
  const hasIdle = useMemo(() => view.steps.idle.includes(1), [view]);
  const { hiddenLanes, hidesIdle } = filter;
  const toggle = (lane: number): void =>
    setFilter({
      ...filter,
      hiddenLanes: hiddenLanes.includes(lane) ? hiddenLanes.filter((other) => other !== lane) : [...hiddenLanes, lane],
    });
  return (
    <div class="row">
      <input
        type="search"
        aria-label="Filter by action, message, client or value"
        placeholder="Action, client or value"
        value={filter.text}
        onInput={(event) => setFilter({ ...filter, text: event.currentTarget.value })}
      />
      {view.lanes.map(
        ({ name }, lane) =>
          used.size > 1 &&
          used.has(lane) && (
            <button
              key={name}
              type="button"
              title={`Show the steps of ${name}`}
              aria-pressed={!hiddenLanes.includes(lane)}
              onClick={() => toggle(lane)}
            >
              {name}
            </button>
          ),
      )}
      {hasIdle && (
        <button type="button" aria-pressed={!hidesIdle} onClick={() => setFilter({ ...filter, hidesIdle: !hidesIdle })}>
          Idle steps
        </button>
      )}
    </div>
  );
};

/** The step in the address, as in `#step=12`. */
const linkedStep = (view: TraceView): number | undefined => {
  const digits = /^#step=(\d+)$/.exec(location.hash)?.[1];
  return digits === undefined ? undefined : stepNumbered(view, Number(digits));
};

interface TraceProps {
  readonly view: TraceView;
  readonly embedded: Embedded | undefined;
}

export const TracePage = ({ view, embedded }: TraceProps): VNode => {
  const count = view.steps.lane.length;
  const [selected, setSelected] = useState(
    () => linkedStep(view) ?? startOf(view) ?? Number(Object.keys(embedded?.details ?? {})[0] ?? 0),
  );
  const number = numberOf(view, selected);
  const lastNumber = numberOf(view, count - 1);
  const [level, setLevel] = useState(rowHeights.length - (count <= 10 ? 1 : 2));
  const [filter, setFilter] = useState(noFilter);
  const { found, pending } = useSearch(view, embedded, filter.text);
  const shown = useMemo(() => filtered(view, filter, found), [view, filter, found]);
  useEffect(() => {
    const { hash } = location;
    // If the user has changed the address meanwhile, its `hashchange` event is still to come.
    const save = (): void => {
      if (count > 0 && location.hash === hash) history.replaceState(null, '', `#step=${number}`);
    };
    // Browsers limit how often the address may change, and a held key steps faster than that.
    const timer = setTimeout(save, 300);
    return () => clearTimeout(timer);
  }, [number, count]);
  const select = (step: number): void => {
    if (!shown.includes(step)) setFilter(noFilter);
    setSelected(step);
  };
  useLayoutEffect(() => {
    const follow = (): void => select(linkedStep(view) ?? selected);
    window.addEventListener('hashchange', follow);
    return () => window.removeEventListener('hashchange', follow);
  });
  const zoom = (by: number): void => setLevel((now) => clamp(now + by, 0, rowHeights.length - 1));
  const stepping: Stepping = { shown, selected, select, failing: view.failing, zoom };
  return (
    <>
      {view.violation && <Violation view={view} violation={view.violation} select={select} />}
      {count === 0 ? (
        <p class="card empty">This file has no steps to show.</p>
      ) : (
        <div class="split">
          <section class="card canvas" aria-label="Diagram">
            <div class="tools">
              <Stepper stepping={stepping} noun="step" />
              <label class="row muted">
                Step
                <input
                  type="number"
                  min={numberOf(view, 0)}
                  max={lastNumber}
                  value={number}
                  onChange={(event) => select(stepNumbered(view, Math.round(Number(event.currentTarget.value))))}
                />
                of {formatCount(lastNumber)}
                {shown.length < count && `, ${formatCount(shown.length)} shown`}
              </label>
              <Filters view={view} filter={filter} setFilter={setFilter} />
              {pending !== undefined && (
                <span class="muted" role="status">
                  {pending}
                </span>
              )}
            </div>
            <Diagram view={view} stepping={stepping} rowHeight={rowHeights[level] as number} />
            <KeyHints />
          </section>
          <StepPanel view={view} embedded={embedded} at={selected} select={select} />
        </div>
      )}
    </>
  );
};
