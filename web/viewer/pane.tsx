/** The state of one layer, before and after a step. */
import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { briefLengthMax, commonLength, excerptOf, excerptsOf } from '../../src/web/excerpts.js';
import type { StatePane, StateRow } from '../../src/web/viewer-model.js';
import { Marked } from '../shared/difference.js';
import { classes, formatCount } from '../shared/page.js';

/** The characters that an excerpt keeps on each side of a difference. */
const contextLength = 40;

type Texts = Pick<StateRow, 'before' | 'after'>;

/** A long value that has changed shows where it did. Any other shows where it differs from the others in its pane. */
const briefOf = ({ change, before, after }: StateRow, excerpts: ReadonlyMap<string, string>): Texts => {
  const place = commonLength(before, after);
  const brief = (text: string): string => {
    if (text.length <= briefLengthMax) return text;
    return change === 'changed' ? excerptOf(text, [place], contextLength) : (excerpts.get(text) ?? text);
  };
  return { before: brief(before), after: brief(after) };
};

const Row = ({ row, excerpts }: { readonly row: StateRow; readonly excerpts: ReadonlyMap<string, string> }): VNode => {
  const { path, change, differs, isElement } = row;
  const [isOpen, setOpen] = useState(false);
  const brief = briefOf(row, excerpts);
  const { before, after } = isOpen ? row : brief;
  return (
    <li class={classes(change, differs && 'differs')}>
      <code class="path">{path}</code> {isElement && <span class="muted">element </span>}
      {differs && <span class="badge bad">differs</span>} {change === 'same' && <code>{after}</code>}
      {(brief.before !== row.before || brief.after !== row.after) && (
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Show less' : 'Show in full'}
        </button>
      )}
      {change === 'omitted' && <span class="badge warn">{after}</span>}
      {(change === 'changed' || change === 'removed') && (
        <del>{change === 'removed' ? before : <Marked text={before} other={after} />}</del>
      )}
      {(change === 'changed' || change === 'added') && (
        <ins>{change === 'added' ? after : <Marked text={after} other={before} />}</ins>
      )}
    </li>
  );
};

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

export const Pane = ({ pane, onlyChanges }: { readonly pane: StatePane; readonly onlyChanges: boolean }): VNode => {
  const changes = pane.rows.filter(({ change }) => change !== 'same' && change !== 'omitted').length;
  const more = pane.rows.some(({ change }) => change === 'omitted') ? 'over ' : '';
  const rows = sorted(pane.rows).filter((row) => !onlyChanges || weightOf(row) < 2);
  const excerpts = useMemo(() => {
    const texts = pane.rows.flatMap(({ before, after }) => [before, after]);
    return excerptsOf(texts, briefLengthMax, contextLength);
  }, [pane]);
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
          <Row key={i} row={row} excerpts={excerpts} />
        ))}
      </ul>
    </section>
  );
};
