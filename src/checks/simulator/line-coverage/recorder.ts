/** Records which code this thread executes, with V8's block coverage. It needs no instrumentation. */
import type { Profiler } from 'node:inspector';
import { fileURLToPath } from 'node:url';

/** A module as V8 compiled it. */
export interface ExecutedScript {
  readonly path: string;
  readonly code: string;
  /** For each character, 1 if it ran. Absent if the module was loaded before the recording began. */
  readonly ran: Uint8Array | undefined;
}

/** Inner ranges override outer ones. */
const executedIn = ({ functions }: Profiler.ScriptCoverage, length: number): Uint8Array | undefined => {
  const ranges = functions
    .flatMap((one) => one.ranges)
    .sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  const [whole] = ranges;
  if (whole?.startOffset !== 0 || whole.endOffset < length || whole.count === 0) return undefined;
  const ran = new Uint8Array(length);
  for (const { startOffset, endOffset, count } of ranges) ran.fill(count === 0 ? 0 : 1, startOffset, endOffset);
  return ran;
};

type Finish = () => Promise<readonly ExecutedScript[]>;

let recording: Promise<Finish> | undefined;

const start = async (): Promise<Finish> => {
  const { Session } = await import('node:inspector/promises');
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post('Profiler.takePreciseCoverage');
    await session.post('Debugger.enable');
    const scripts: ExecutedScript[] = [];
    for (const script of result.filter(({ url }) => url.startsWith('file:'))) {
      // The file on disk may differ, because a loader strips its types.
      const { scriptSource: code } = await session.post('Debugger.getScriptSource', { scriptId: script.scriptId });
      scripts.push({ path: fileURLToPath(script.url), code, ran: executedIn(script, code.length) });
    }
    session.disconnect();
    recording = undefined;
    return scripts;
  };
};

/** Starts recording, unless this thread already does. Call the result once, to stop and get the modules that ran. */
export const recordCoverage = (): Promise<Finish> => {
  recording ??= start();
  return recording;
};

/** Merges the copies of each module: those of several threads, and those that host and judge load separately. */
export const mergeScripts = (scripts: readonly ExecutedScript[]): readonly ExecutedScript[] => {
  const merged = new Map<string, ExecutedScript>();
  for (const script of scripts) {
    const known = merged.get(script.path)?.ran;
    merged.set(script.path, { ...script, ran: script.ran?.map((bit, i) => bit | (known?.[i] ?? 0)) ?? known });
  }
  return [...merged.values()];
};
