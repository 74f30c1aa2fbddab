/** The selected step: its packets and actions, and the states of the layers side by side. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Embedded, ItemList, StepDetail, TraceView } from '../../src/web/viewer-model.js';
import { addressOf, classes, Facts, fetchJson, formatCount } from '../shared/page.js';
import { numberOf } from './numbers.js';
import { Pane } from './pane.js';

/** The details of a step, or a sentence on why there are none. */
const useDetail = (embedded: Embedded | undefined, at: number): StepDetail | string => {
  const [fetched, setFetched] = useState<{ readonly at: number; readonly result: StepDetail | string }>();
  useEffect(() => {
    let isCurrent = embedded === undefined;
    const keep = (result: StepDetail | string): void => void (isCurrent && setFetched({ at, result }));
    if (isCurrent) fetchJson<StepDetail>(addressOf('step', { at })).then(keep, (error: Error) => keep(error.message));
    return () => {
      isCurrent = false;
    };
  }, [embedded, at]);
  if (embedded === undefined) return fetched?.at === at ? fetched.result : 'Loading…';
  return embedded.details[at] ?? 'This page lacks the details of this step. Run "ironkeel view" without --out for all.';
};

/** A busy step has dozens of long packets, which would push the states out of view. */
const briefItemsMax = 4;

interface ListProps {
  readonly view: TraceView;
  readonly list: ItemList;
  readonly select: (step: number) => void;
}

const List = ({ view, list, select }: ListProps): VNode => {
  const [isWhole, setWhole] = useState(false);
  const items = isWhole ? list.items : list.items.filter(({ fate }, i) => i < briefItemsMax || fate === 'lost');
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
        {items.map(({ name, text, peer, fate, steps = [] }, i) => (
          <li key={i}>
            <b>{name}</b> {peer !== undefined && <span class="muted">{peer} </span>}
            {fate !== undefined && <span class={`badge ${fate === 'lost' ? 'bad' : 'plain'}`}>{fate}</span>}
            {steps.slice(0, 5).map((step) => (
              <button key={step} type="button" class="link" onClick={() => select(step)}>
                step {formatCount(numberOf(view, step))}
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

interface StepPanelProps {
  readonly view: TraceView;
  readonly embedded: Embedded | undefined;
  readonly at: number;
  readonly select: (step: number) => void;
}

export const StepPanel = ({ view, embedded, at, select }: StepPanelProps): VNode => {
  const detail = useDetail(embedded, at);
  const [onlyChanges, setOnlyChanges] = useState(false);
  const hasStates = typeof detail !== 'string' && detail.states.length > 0;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="card detail scrolls" aria-label="Selected step" tabIndex={0}>
      <div class="row">
        <h2>
          Step {formatCount(numberOf(view, at))} · {view.lanes[view.steps.lane[at] as number]?.name} ·{' '}
          {view.labels[view.steps.label[at] as number]}
        </h2>
        {typeof detail !== 'string' && <Facts facts={detail.facts} />}
        {hasStates && (
          <button type="button" class="push" aria-pressed={onlyChanges} onClick={() => setOnlyChanges(!onlyChanges)}>
            Only changes
          </button>
        )}
      </div>
      {at >= (view.loopFrom ?? Infinity) && at !== view.failing && (
        <p class="banner info">This step is part of the loop that repeats forever.</p>
      )}
      {typeof detail === 'string' ? (
        <p class="muted" role="status">
          {detail}
        </p>
      ) : (
        <>
          {detail.verdict !== undefined && <p class="banner bad">{detail.verdict}</p>}
          {detail.note !== undefined && <p class="muted">{detail.note}</p>}
          {detail.lists.map((list) => (
            <List key={list.name} view={view} list={list} select={select} />
          ))}
          <div class="panes">
            {detail.states.map((pane) => (
              <Pane key={`${at} ${pane.name}`} pane={pane} onlyChanges={onlyChanges} />
            ))}
          </div>
        </>
      )}
    </section>
  );
};
