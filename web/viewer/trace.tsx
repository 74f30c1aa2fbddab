/** A trace: the violation, the diagram with its filters, and the selected step. */
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { TraceView, ViewerData, ViolationView } from '../../src/web/viewer-model.js';
import { DifferencePairs, Pair } from '../shared/difference.js';
import { clamp, Facts, formatCount } from '../shared/page.js';
import { Diagram } from './diagram.js';
import { StepPanel } from './step.js';
import { KeyHints, Stepper, type Stepping } from './stepping.js';

const rowHeights = [3, 8, 16, 28, 44, 64];

interface Filter {
  readonly text: string;
  readonly hiddenLanes: readonly number[];
  readonly hidesIdle: boolean;
}

const noFilter: Filter = { text: '', hiddenLanes: [], hidesIdle: false };

/** The steps that pass. The text may match a step's actions, or a message that it sends or receives. */
const filtered = ({ steps, arrows, labels }: TraceView, { text, hiddenLanes, hidesIdle }: Filter): number[] => {
  const matches = labels.map((label) => label.toLowerCase().includes(text.trim().toLowerCase()));
  const passes = steps.label.map((label) => matches[label]);
  for (const [i, label] of text === '' ? [] : arrows.label.entries())
    for (const end of matches[label] ? [arrows.from[i] as number, arrows.to[i] as number] : [])
      if (end >= 0) passes[end] = true;
  return [...steps.lane.keys()].filter(
    (at) => passes[at] && !hiddenLanes.includes(steps.lane[at] as number) && !(hidesIdle && steps.idle[at] === 1),
  );
};

const Violation = ({ violation }: { readonly violation: ViolationView }): VNode => {
  const { rule, facts, difference, evidence, picture } = violation;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="banner bad verdict scrolls" aria-label="Violation" tabIndex={0}>
      <div class="row">
        <h2>This does not hold: {rule}</h2>
        <Facts facts={facts} />
      </div>
      {(difference !== undefined || evidence.length > 0) && (
        <dl class="pairs">
          {difference && <DifferencePairs difference={difference} />}
          {evidence.map(([name, text]) => (
            <Pair key={name} name={name}>
              {text}
            </Pair>
          ))}
        </dl>
      )}
      {picture.length > 0 && <pre>{picture.join('\n')}</pre>}
    </section>
  );
};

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
        aria-label="Filter by action or message"
        placeholder="Action or message"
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
const linkedStep = (): number | undefined => {
  const digits = /^#step=(\d+)$/.exec(location.hash)?.[1];
  return digits === undefined ? undefined : Number(digits) - 1;
};

export const TracePage = ({
  view,
  details,
}: {
  readonly view: TraceView;
  readonly details: ViewerData['details'];
}): VNode => {
  const count = view.steps.lane.length;
  const first = clamp(linkedStep() ?? view.failing ?? details?.first ?? 0, 0, count - 1);
  const [selected, setSelected] = useState(first);
  const [level, setLevel] = useState(rowHeights.length - (count <= 10 ? 1 : 2));
  const [filter, setFilter] = useState(noFilter);
  const shown = useMemo(() => filtered(view, filter), [view, filter]);
  useEffect(() => {
    const { hash } = location;
    // If the user has changed the address meanwhile, its `hashchange` event is still to come.
    const save = (): void => {
      if (count > 0 && location.hash === hash) history.replaceState(null, '', `#step=${selected + 1}`);
    };
    // Browsers limit how often the address may change, and a held key steps faster than that.
    const timer = setTimeout(save, 300);
    return () => clearTimeout(timer);
  }, [selected, count]);
  const select = (step: number): void => {
    if (!shown.includes(step)) setFilter(noFilter);
    setSelected(step);
  };
  useLayoutEffect(() => {
    const follow = (): void => select(clamp(linkedStep() ?? selected, 0, count - 1));
    window.addEventListener('hashchange', follow);
    return () => window.removeEventListener('hashchange', follow);
  });
  const zoom = (by: number): void => setLevel((now) => clamp(now + by, 0, rowHeights.length - 1));
  const stepping: Stepping = { shown, selected, select, failing: view.failing, zoom };
  return (
    <>
      {view.violation && <Violation violation={view.violation} />}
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
                  min={1}
                  max={count}
                  value={selected + 1}
                  onChange={(event) => select(clamp(Math.round(Number(event.currentTarget.value)) - 1, 0, count - 1))}
                />
                of {formatCount(count)}
                {shown.length < count && `, ${formatCount(shown.length)} shown`}
              </label>
              <Filters view={view} filter={filter} setFilter={setFilter} />
            </div>
            <Diagram view={view} stepping={stepping} rowHeight={rowHeights[level] as number} />
            <KeyHints />
          </section>
          <StepPanel view={view} details={details} at={selected} select={select} />
        </div>
      )}
    </>
  );
};
