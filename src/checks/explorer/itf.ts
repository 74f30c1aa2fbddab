/** Traces of models in the Informal Trace Format of Apalache and Quint, to drive an implementation along them. */
import { toItf } from '../../refinement/values/index.js';
import type { ShownStep } from './exploration.js';

/** The metadata of an exported trace. */
export interface TraceOf {
  readonly model: string;
  /** The property that it breaks, or reaches. */
  readonly property: string;
  readonly isViolation: boolean;
  /** The index at which the trace's cycle starts. */
  readonly loopFrom?: number | undefined;
  /** For the viewer: a headline, and the lines of the evidence. */
  readonly report?: readonly string[];
}

/** The text of an ITF file: the variable `state` after each step, and the action taken with its fields. */
export const traceItf = (trace: readonly ShownStep[], of: TraceOf): string => {
  const { model, property, isViolation, loopFrom, report } = of;
  const meta = {
    format: 'ITF',
    'format-description': 'https://apalache-mc.org/docs/adr/015adr-trace.html',
    source: model,
    description: property,
    status: isViolation ? 'violation' : 'ok',
    report,
  };
  const states = trace.map(({ taken, value }, index) => ({
    '#meta': { index },
    'mbt::actionTaken': nameOf(taken),
    'mbt::nondetPicks': { action: toItf(taken) },
    state: toItf(value),
  }));
  const vars = ['mbt::actionTaken', 'mbt::nondetPicks', 'state'];
  return `${JSON.stringify({ '#meta': meta, vars, ...(loopFrom !== undefined && { loop: loopFrom }), states }, null, 1)}\n`;
};

const nameOf = (action: unknown): string => {
  if (action === undefined) return 'init';
  return typeof action === 'object' && action !== null && 'tag' in action ? String(action.tag) : String(action);
};
