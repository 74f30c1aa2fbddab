/** Reads the data out of a self-contained viewer page, for tests without a browser. */
import type { StepDetail, TraceView, ViewerData } from '../../src/web/viewer-model.js';

export const dataIn = (page: string): ViewerData =>
  JSON.parse(/<script type="application\/json" id="data">(.*?)<\/script>/.exec(page)?.[1] ?? '') as ViewerData;

export const traceIn = (page: string): { readonly view: TraceView; readonly details: readonly StepDetail[] } => {
  const { view, embedded } = dataIn(page);
  if (view.tag !== 'trace') throw new Error(`the page shows a ${view.tag}`);
  return { view, details: Object.values(embedded?.details ?? {}) };
};
