/** Lists the two kinds of files that are JSON: counterexamples and node traces. */
import { readFileSync } from 'node:fs';
import { isCounterexample, readCounterexample } from '../../checks/counterexamples/counterexample.js';
import type { StepRecord } from '../../host/step/step-io.js';
import { isNodeTrace, readNodeTrace } from '../../refinement/host/node-trace.js';
import { fromPlain } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';
import type { InspectedFile, InspectedRecord, SystemLookup } from './inspected-file.js';
import { decoderOf, stepRecord } from './step-record.js';

type Inspected = E.Either<string, InspectedFile>;

const inspectCounterexample = (path: string, parsed: unknown): Inspected => {
  const file = readCounterexample(parsed);
  if (E.isLeft(file)) return E.left(`${path} ${file.left}`);
  const { format: _, version: _version, schedule, ...header } = file.right;
  const records = (schedule ?? []).map((step, i): InspectedRecord => ({ type: 'step', step: i + 1, ...step }));
  return E.right({ kind: 'counterexample', version: file.right.version, header, records: () => records });
};

const isStep = (value: unknown): value is StepRecord<unknown> => {
  const { events, actions } = (value ?? {}) as { readonly events?: unknown; readonly actions?: unknown };
  return Array.isArray(actions) && Array.isArray(events) && events.every((e) => typeof e === 'object' && e !== null);
};

const inspectNodeTrace = async (path: string, parsed: unknown, lookup: SystemLookup): Promise<Inspected> => {
  const trace = readNodeTrace(parsed);
  if (E.isLeft(trace)) return E.left(`${path} cannot be read: ${trace.left}`);
  const { format: _, version, steps, ...header } = trace.right;
  const decode = await decoderOf(lookup, header.system, version);
  const records: InspectedRecord[] = [];
  for (const [i, plain] of steps.entries()) {
    const step = fromPlain(plain);
    if (E.isLeft(step) || !isStep(step.right))
      return E.left(`${path} cannot be read: it is a damaged node trace: the field "steps.${i}" is not a step`);
    records.push(stepRecord(step.right, decode));
  }
  return E.right({ kind: 'node trace', version, header, records: () => records });
};

/** `undefined` if the file is JSON of another kind. `Left`: why the file cannot be read. */
export const inspectJson = async (path: string, lookup: SystemLookup): Promise<Inspected | undefined> => {
  const text = readFileSync(path, 'utf8');
  const parsed = E.tryCatch((): unknown => JSON.parse(text), String);
  if (E.isLeft(parsed)) return E.left(`${path} is truncated or not JSON (${parsed.left})`);
  if (isCounterexample(parsed.right)) return inspectCounterexample(path, parsed.right);
  return isNodeTrace(parsed.right) ? inspectNodeTrace(path, parsed.right, lookup) : undefined;
};
