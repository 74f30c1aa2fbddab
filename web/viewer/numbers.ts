/** The page refers to a step by its index. The reader sees the number that the terminal prints. */
import type { TraceView } from '../../src/web/viewer-model.js';
import { clamp } from '../shared/page.js';
import { lowerBound } from './stepping.js';

export const numberOf = ({ steps }: TraceView, at: number): number => steps.number?.[at] ?? at + 1;

/** The step with this number, or else the nearest. */
export const stepNumbered = ({ steps }: TraceView, number: number): number =>
  clamp(steps.number === undefined ? number - 1 : lowerBound(steps.number, number), 0, steps.lane.length - 1);
