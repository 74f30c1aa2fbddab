/** The selected step: its packets and actions, and the states of the layers side by side. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ItemList, StatePane, StateRow, StepDetail, TraceView, ViewerData } from '../../src/web/viewer-model.js';
import { Marked } from '../shared/difference.js';
import { addressOf, classes, Facts, fetchJson, formatCount } from '../shared/page.js';

/** The details of a step, or a sentence on why there are none. */
const useDetail = (details: ViewerData['details'], at: number): StepDetail | string => {
  const [fetched, setFetched] = useState<{ readonly at: number; readonly result: StepDetail | string }>();
  useEffect(() => {
    let isCurrent = details === undefined;
    const keep = (result: StepDetail | string): void => void (isCurrent && setFetched({ at, result }));
    if (isCurrent) fetchJson<StepDetail>(addressOf('step', { at })).then(keep, (error: Error) => keep(error.message));
    return () => {
      isCurrent = false;
    };
  }, [details, at]);
  if (details === undefined) return fetched?.at === at ? fetched.result : 'Loading…';
  const { first, steps } = details;
  const range = `${formatCount(first + 1)} to ${formatCount(first + steps.length)}`;
  return steps[at - first] ?? `This page has the details of steps ${range}. Run "ironkeel view" without --out for all.`;
};

/** A busy step has dozens of long packets, which would push the states out of view. */
const briefItemsMax = 4;

const List = ({ list, select }: { readonly list: ItemList; readonly select: (step: number) => void }): VNode => {
  const [isWhole, setWhole] = useState(false);
  const items = isWhole ? list.items : list.items.slice(0, briefItemsMax);
  return (
    <section class={classes('items', !isWhole && 'brief')}>
      <h3>
        <button
          type="button"
          aria-expanded={isWhole}
          title={isWhole ? 'Show less' : 'Show in full'}
          onClick={() => setWhole(!isWhole)}
        >
          {list.name}
        </button>
      </h3>
      <ul>
        {items.map(({ name, text, peer, steps = [] }, i) => (
          <li key={i}>
            <b>{name}</b> {peer !== undefined && <span class="muted">{peer} </span>}
            {steps.slice(0, 5).map((step) => (
              <button key={step} type="button" class="link" onClick={() => select(step)}>
                step {formatCount(step + 1)}
              </button>
            ))}{' '}
            <code>{text}</code>
          </li>
        ))}
        {list.total > items.length && <li class="muted">and {formatCount(list.total - items.length)} more</li>}
      </ul>
    </section>
  );
};

const Row = ({ row: { path, change, before, after, differs } }: { readonly row: StateRow }): VNode => (
  <li class={classes(change, differs && 'differs')}>
    <code class="path">{path}</code> {differs && <span class="badge bad">differs</span>}{' '}
    {change === 'same' && <code>{after}</code>}
    {change === 'omitted' && <span class="badge warn">{after}</span>}
    {(change === 'changed' || change === 'removed') && (
      <del>{change === 'removed' ? before : <Marked text={before} other={after} />}</del>
    )}
    {(change === 'changed' || change === 'added') && (
      <ins>{change === 'added' ? after : <Marked text={after} other={before} />}</ins>
    )}
  </li>
);

const weightOf = ({ change, differs }: StateRow): number => (differs ? 0 : change === 'same' ? 2 : 1);

/** A variable with more changes than this goes after the others, which it would push out of view. */
const briefChangesMax = 20;

/** Disagreements first, then changes, then the rest. */
const sorted = (rows: readonly StateRow[]): readonly StateRow[] => {
  const variableOf = ({ path }: StateRow): string => path.split('.', 1)[0] ?? '';
  const counts = new Map<string, number>();
  for (const row of rows) counts.set(variableOf(row), (counts.get(variableOf(row)) ?? 0) + 1);
  const isLong = (row: StateRow): number => Number((counts.get(variableOf(row)) ?? 0) > briefChangesMax);
  return rows.toSorted((a, b) => weightOf(a) - weightOf(b) || isLong(a) - isLong(b));
};

const Pane = ({ pane, onlyChanges }: { readonly pane: StatePane; readonly onlyChanges: boolean }): VNode => {
  const changes = pane.rows.filter(({ change }) => change !== 'same' && change !== 'omitted').length;
  const more = pane.rows.some(({ change }) => change === 'omitted') ? 'over ' : '';
  const rows = sorted(pane.rows).filter((row) => !onlyChanges || weightOf(row) < 2);
  return (
    <section class="pane" aria-label={`${pane.name} state`}>
      <div class="row">
        <h3>{pane.name}</h3>
        {pane.note === undefined && (
          <span class="muted push">{changes === 0 ? 'unchanged' : `${more}${formatCount(changes)} changed`}</span>
        )}
      </div>
      {pane.note !== undefined && <p class="muted">{pane.note}</p>}
      <ul>
        {rows.map((row, i) => (
          <Row key={i} row={row} />
        ))}
      </ul>
    </section>
  );
};

interface StepPanelProps {
  readonly view: TraceView;
  readonly details: ViewerData['details'];
  readonly at: number;
  readonly select: (step: number) => void;
}

export const StepPanel = ({ view, details, at, select }: StepPanelProps): VNode => {
  const detail = useDetail(details, at);
  const [onlyChanges, setOnlyChanges] = useState(false);
  const hasStates = typeof detail !== 'string' && detail.states.length > 0;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="card detail scrolls" aria-label="Selected step" tabIndex={0}>
      <div class="row">
        <h2>
          Step {formatCount(at + 1)} · {view.lanes[view.steps.lane[at] as number]?.name} ·{' '}
          {view.labels[view.steps.label[at] as number]}
        </h2>
        {typeof detail !== 'string' && <Facts facts={detail.facts} />}
        {hasStates && (
          <button type="button" class="push" aria-pressed={onlyChanges} onClick={() => setOnlyChanges(!onlyChanges)}>
            Only changes
          </button>
        )}
      </div>
      {at === view.loopFrom && <p class="banner info">The behavior repeats forever from this step.</p>}
      {typeof detail === 'string' ? (
        <p class="muted" role="status">
          {detail}
        </p>
      ) : (
        <>
          {detail.verdict !== undefined && <p class="banner bad">{detail.verdict}</p>}
          {detail.note !== undefined && <p class="muted">{detail.note}</p>}
          {detail.lists.map((list) => (
            <List key={list.name} list={list} select={select} />
          ))}
          <div class="panes">
            {detail.states.map((pane) => (
              <Pane key={pane.name} pane={pane} onlyChanges={onlyChanges} />
            ))}
          </div>
        </>
      )}
    </section>
  );
};
