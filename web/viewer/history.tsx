/** A history: the verdict, the operations as intervals, and the order that explains them. */
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { excerptsOf } from '../../src/web/excerpts.js';
import type { HistoryView, OperationView, PartView } from '../../src/web/viewer-model.js';
import { clamp, classes, Facts, formatCount } from '../shared/page.js';
import { Intervals, statusOf } from './intervals.js';
import { KeyHints, Stepper, type Stepping } from './stepping.js';

const columnWidths = [4, 12, 28, 56, 90, 140, 240];

const verdicts = {
  linearizable: ['good', 'The history is linearizable'],
  not: ['bad', 'The history is not linearizable'],
  unknown: ['warn', 'The result is unknown'],
} as const;

const emptyOrders = {
  linearizable: 'No operation needs to take effect.',
  not: 'No order was found that starts with any of these operations.',
  unknown: 'The search reached its limits before it found an order.',
} as const;

/** The order is listed this far on each side of the selected operation. */
const reach = 12;

const failedMax = 5;

/** The list of keys would cut a longer name without a mark, and its verdict with it. */
const keyLengthMax = 40;

const keyMarks = { linearizable: '', not: ' (not linearizable)', unknown: ' (unknown)' } as const;

interface OrderProps {
  readonly operations: readonly OperationView[];
  readonly part: PartView;
  readonly stepping: Stepping;
}

const Order = ({ operations, part: { answer, failing, state }, stepping }: OrderProps): VNode => {
  const { shown, selected, select } = stepping;
  const at = (index: number): OperationView => operations[index] as OperationView;
  const order = useMemo(
    () =>
      shown
        .filter((i) => operations[i]?.position !== undefined)
        .sort((a, b) => (operations[a]?.position ?? 0) - (operations[b]?.position ?? 0)),
    [shown, operations],
  );
  const middle = at(selected).position ?? order.length;
  const [from, to] = [Math.max(0, middle - reach), Math.min(order.length, middle + reach)];
  const hasFailing = failing !== undefined;
  // A read that cannot be placed has often seen a write that was reported as failed.
  const failed = shown
    .filter((i) => at(i).isFailed && at(i).call < (at(failing ?? i).return ?? Infinity))
    .slice(-failedMax);
  const entry = (index: number): VNode => (
    <li key={index}>
      <button
        type="button"
        class={classes('entry', at(index).isUnplaced && 'fails')}
        aria-pressed={index === selected}
        onClick={() => select(index)}
      >
        <b>{at(index).isUnplaced ? '✕' : at(index).position}</b> <code>{at(index).text}</code>{' '}
        <span>client {at(index).client}</span>
      </button>
    </li>
  );
  return (
    <>
      {hasFailing && <h3>Cannot be placed</h3>}
      {hasFailing && (
        <ul>
          {shown
            .filter((index) => at(index).isUnplaced)
            .slice(0, reach)
            .map(entry)}
        </ul>
      )}
      {hasFailing && failed.length > 0 && <h3>Earlier operations that failed</h3>}
      {hasFailing && failed.length > 0 && <ul>{failed.map(entry)}</ul>}
      {hasFailing && state !== undefined && (
        <p>
          The state after the longest valid order is <code>{state}</code>.
        </p>
      )}
      <h3>{answer === 'not' ? 'Longest valid order' : 'Valid order'}</h3>
      <ol class="order">
        {order.length === 0 && <li class="muted">{emptyOrders[answer]}</li>}
        {from > 0 && <li class="muted">{formatCount(from)} earlier</li>}
        {order.slice(from, to).map(entry)}
        {to < order.length && <li class="muted">{formatCount(order.length - to)} later</li>}
      </ol>
    </>
  );
};

export const HistoryPage = ({ view }: { readonly view: HistoryView }): VNode => {
  const { operations, parts } = view;
  const [selected, select] = useState(view.failing ?? 0);
  const [level, setLevel] = useState(columnWidths.length - (operations.length < 8 ? 2 : 3));
  const operation = operations[selected] as OperationView;
  const partNamed = (key: string): PartView => parts.find(({ name }) => name === key) as PartView;
  const part = partNamed(operation.part);
  const shown = useMemo(
    () => [...operations.keys()].filter((i) => operations[i]?.part === part.name),
    [operations, part],
  );
  const keyNames = useMemo(
    () =>
      excerptsOf(
        parts.map(({ name }) => name),
        keyLengthMax,
        6,
      ),
    [parts],
  );
  const open = (key: string): void =>
    select(partNamed(key).failing ?? operations.findIndex((each) => each.part === key));
  const zoom = (by: number): void => setLevel((now) => clamp(now + by, 0, columnWidths.length - 1));
  const stepping: Stepping = { shown, selected, select, failing: part.failing ?? view.failing, zoom };
  const [tone, verdict] = verdicts[view.answer];
  const isValidKey = part.answer === 'linearizable' && view.answer !== part.answer && parts.length > 1;
  const line = operation.line === undefined ? [] : [`line ${operation.line}`];
  return (
    <>
      <section class={`banner ${tone}`} aria-label="Verdict">
        <h2>{verdict}</h2>
        <p>
          {[
            ...view.explanation,
            ...(isValidKey ? [`The operations on "${part.name}" are linearizable.`] : part.explanation),
          ].join(' ')}
        </p>
      </section>
      <div class="split wide">
        <section class="card canvas" aria-label="Diagram">
          <div class="tools">
            <Stepper stepping={stepping} noun="operation" />
            {parts.length > 1 && (
              <label class="row muted">
                Key
                <select value={part.name} onChange={({ currentTarget }) => open(currentTarget.value)}>
                  {parts.map(({ name, answer }) => (
                    <option key={name} value={name}>
                      {(keyNames.get(name) ?? name) + keyMarks[answer]}
                    </option>
                  ))}
                </select>
              </label>
            )}
            <span class="muted">Time runs to the right. The line is the valid order.</span>
          </div>
          <Intervals operations={operations} stepping={stepping} columnWidth={columnWidths[level] as number} />
          <KeyHints />
        </section>
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
        <section class="card detail scrolls" aria-label="Selected operation" tabIndex={0}>
          <div>
            <h2>{operation.text}</h2>
            <Facts facts={[`client ${operation.client}`, statusOf(operation), ...line]} />
          </div>
          {operation.wholeText !== undefined && (
            <details>
              <summary>In full</summary>
              <code>{operation.wholeText}</code>
            </details>
          )}
          <Order operations={operations} part={part} stepping={stepping} />
        </section>
      </div>
    </>
  );
};
