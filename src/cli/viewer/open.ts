/** Detects the kind of a file, and opens it for the viewer. */
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { isCounterexample } from '../../checks/counterexamples/counterexample.js';
import { viewableOf } from '../../checks/counterexamples/export/html.js';
import { fromFile } from '../../define/tools/input-file.js';
import { isSystemError } from '../../host/disk.js';
import { magic as journalMagic } from '../../host/journal/format.js';
import { UsageError } from '../../platform/outcome.js';
import { decodeChunks } from '../../platform/text/decode.js';
import { fileChunks } from '../../platform/text/file.js';
import { isNodeTrace } from '../../refinement/host/node-trace.js';
import { E } from '../../spec/prelude.js';
import { isItf, itfTrace } from '../../web/trace/itf.js';
import { layOut } from '../../web/trace/layout.js';
import type { Viewable } from '../../web/viewer-page.js';
import { readJson } from '../commands/counterexamples/counterexample-file.js';
import { shortNodeNames } from '../output/traces/short-names.js';
import { showCounterexample } from './counterexample.js';
import { openHistory } from './history.js';
import { openJournals } from './journals.js';
import { openNodeTrace } from './node-trace.js';

export interface OpenOptions {
  readonly system?: string;
  readonly recorded?: boolean;
  readonly model?: string;
  readonly keyed?: boolean;
  readonly initial?: string;
  /** For journals, the number of steps and packets to keep. */
  readonly last?: number;
}

export const lastDefault = 500_000;

const historySecondsMax = 60;

/** A history is read as a stream and may be several JSON values, so the start of the file must tell the two apart. */
const traceFields = /^\s*\{[\s\S]*?(?:"format"\s*:\s*"ironkeel-(?:counterexample|trace)"|"(?:#meta|vars|states)"\s*:)/;
const historyFields = /^\s*\{\s*"(?:format"\s*:\s*"ironkeel-history|operations|process|type|index|time|f)"/;

const kindOf = (path: string): 'journals' | 'json' | 'history' => {
  const stats = statSync(path);
  if (stats.isDirectory()) return 'journals';
  if (!stats.isFile())
    throw new UsageError(`${path} is a pipe or a device. Save its content to a file, and view that.`);
  const [start = new Uint8Array()] = fileChunks(path);
  if (Buffer.from(start.subarray(0, journalMagic.length)).toString('latin1') === journalMagic) return 'journals';
  const [head = ''] = decodeChunks(fileChunks(path));
  return !historyFields.test(head) && traceFields.test(head) ? 'json' : 'history';
};

const openJson = async (path: string, options: OpenOptions): Promise<Viewable> => {
  const parsed = readJson(path);
  if (isCounterexample(parsed)) {
    const { execution, facts } = await showCounterexample(path, parsed, { ...options, isWhole: true });
    return viewableOf(execution, facts);
  }
  if (isItf(parsed)) {
    const trace = itfTrace(parsed, basename(path), shortNodeNames);
    if (E.isLeft(trace)) throw new UsageError(`${path} cannot be shown as an ITF trace: ${trace.left}.`);
    return layOut(trace.right);
  }
  if (isNodeTrace(parsed)) return layOut(await openNodeTrace(path, parsed, options.system));
  throw new UsageError(`${path} is not a counterexample, a node trace, an ITF trace or a history.`);
};

/** Opens one file, or several journals. Throws a `UsageError` that says why a file cannot be shown. */
export const openViewable = async (paths: readonly string[], options: OpenOptions = {}): Promise<Viewable> => {
  const { system, model, keyed, initial, last = lastDefault } = options;
  try {
    const kinds = paths.map((path) => fromFile(path, kindOf));
    const other = kinds.findIndex((kind) => kind !== 'journals');
    if (other < 0) return layOut(await openJournals(paths, { system, last }));
    const path = paths[other] as string;
    if (paths.length > 1) throw new UsageError(`${path} is not a journal. Only journals can be viewed together.`);
    if (kinds[0] === 'json') return await openJson(path, options);
    return { view: openHistory({ path, model, keyed, initial, timeLimit: historySecondsMax }) };
  } catch (error) {
    if (!isSystemError(error)) throw error;
    throw new UsageError(`${(error as NodeJS.ErrnoException).path ?? paths[0]} cannot be read (${error.code}).`);
  }
};
