/** The viewer, as a page on a server or as a self-contained file. */
import { briefLengthMax } from './excerpts.js';
import { pageOf } from './pages.js';
import type { Embedded, StepDetail, TraceView, View, ViewerData } from './viewer-model.js';

/** A file that was opened. The details of a step are computed on demand, because they are most of a trace. */
export interface Viewable {
  readonly view: View;
  /** Values are cut after `lengthMax` characters. `undefined` if there is no such step. */
  detail?(step: number, lengthMax: number): StepDetail | undefined;
  /** The text by which the filter finds a step. */
  searchText?(step: number): string;
}

/** The characters of a value that the reader can open. */
export const wholeLengthMax = 100_000;

/** A self-contained page has the details of this many steps, and can filter this many by their values. */
const exportedStepsMax = 2_000;
const exportedTextsMax = 50_000;

/** Once its details have this many characters, those of the remaining steps have only the start of each value. */
const exportedWholeLengthMax = 4_000_000;

const titleOf = (view: View): string => {
  if (view.tag === 'problem') return view.source;
  const rule = view.tag === 'trace' ? view.violation?.rule : undefined;
  return `${view.heading.title}: ${rule ?? view.heading.source}`;
};

/** A page that fetches the details of a step from `/step`, and the steps that pass a filter from `/search`. */
export const servedViewer = ({ view }: Viewable): string =>
  pageOf({ page: 'viewer', title: titleOf(view), data: { view } satisfies ViewerData, isServed: true });

/** All steps, starting with those nearest to the failure and its causes, or else to the end. */
const byRelevance = ({ steps, failing, causes }: TraceView): readonly number[] => {
  const landmarks = [failing ?? steps.lane.length - 1, ...causes.flatMap((cause) => cause.steps)];
  const distances = steps.lane.map((_, at) => Math.min(...landmarks.map((landmark) => Math.abs(landmark - at))));
  return [...distances.keys()].sort((a, b) => (distances[a] as number) - (distances[b] as number));
};

const embeddedOf = (viewable: Viewable): Embedded => {
  const order = viewable.view.tag === 'trace' ? byRelevance(viewable.view) : [];
  const details: Record<number, StepDetail> = {};
  let length = 0;
  for (const at of order.slice(0, exportedStepsMax)) {
    details[at] = viewable.detail?.(
      at,
      length < exportedWholeLengthMax ? wholeLengthMax : briefLengthMax,
    ) as StepDetail;
    length += JSON.stringify(details[at]).length;
  }
  const texts = order.slice(0, exportedTextsMax).map((at) => [at, viewable.searchText?.(at) ?? ''] as const);
  return { details, texts: Object.fromEntries(texts) };
};

/** A page that needs no server. */
export const exportedViewer = (viewable: Viewable): string => {
  const data: ViewerData = { view: viewable.view, embedded: embeddedOf(viewable) };
  return pageOf({ page: 'viewer', title: titleOf(viewable.view), data, isServed: false });
};
