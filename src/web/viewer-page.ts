/** The viewer, as a page on a server or as a self-contained file. */
import { pageOf } from './pages.js';
import type { StepDetail, View, ViewerData } from './viewer-model.js';

/** A file that was opened. The details of a step are computed on demand, because they are most of a trace. */
export interface Viewable {
  readonly view: View;
  /** `undefined` if there is no such step. */
  detail?(step: number): StepDetail | undefined;
}

/** A self-contained page has the details of this many steps, around the failing one or at the end. */
export const exportedStepsMax = 2_000;

const titleOf = (view: View): string => {
  if (view.tag === 'problem') return view.source;
  const rule = view.tag === 'trace' ? view.violation?.rule : undefined;
  return `${view.heading.title}: ${rule ?? view.heading.source}`;
};

/** A page that fetches the details of a step from `/step`. */
export const servedViewer = ({ view }: Viewable): string =>
  pageOf({ page: 'viewer', title: titleOf(view), data: { view } satisfies ViewerData, isServed: true });

const detailsOf = (viewable: Viewable): NonNullable<ViewerData['details']> => {
  const { view } = viewable;
  if (view.tag !== 'trace') return { first: 0, steps: [] };
  const count = view.steps.lane.length;
  const first = Math.max(0, Math.min(count - exportedStepsMax, (view.failing ?? count) - exportedStepsMax / 2));
  const length = Math.min(count - first, exportedStepsMax);
  return { first, steps: Array.from({ length }, (_, i) => viewable.detail?.(first + i) as StepDetail) };
};

/** A page that needs no server. */
export const exportedViewer = (viewable: Viewable): string => {
  const data: ViewerData = { view: viewable.view, details: detailsOf(viewable) };
  return pageOf({ page: 'viewer', title: titleOf(viewable.view), data, isServed: false });
};
