/**
 * Captures what a user's code prints. A node runs each call several times: it rehearses the request, repeats the call
 * to check its purity, and lets the judge run it again. The call stack tells these runs apart, at no cost to `serve`.
 */
import { Console } from 'node:console';
import { Writable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import { binFile } from '../../platform/package-root.js';
import { ownDirectory } from '../../services/modules/hooks.js';

/** The frames that differ between the runs of one call. */
const repeating = ['src/protocol/purity/', 'src/refinement/host/'].map((path) => ownDirectory + path);
const rehearsing = `${ownDirectory}src/node/rehearsals.js`;

const binUrl = pathToFileURL(binFile).href;

/** Bound now, because a stored build runs with other functions. */
const later = setImmediate;

/** The URLs and positions of the callers, innermost first. */
const callers = (): readonly string[] => {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = Infinity;
  const { stack } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return String(stack).match(/(?:file:|\/).*:\d+:\d+/g) ?? [];
};

const isUsers = (frame: string): boolean =>
  frame.startsWith('file:') && !frame.startsWith(ownDirectory) && !frame.startsWith(binUrl);

/** Calls `print` with the text and the callers of each write of a user's code to the console or a standard stream. */
const capture = (print: (text: string, frames: readonly string[]) => void): void => {
  const sink = new Writable({
    write: (chunk: Buffer, _, done) => {
      print(chunk.toString(), callers());
      done();
    },
  });
  Object.assign(console, new Console({ stdout: sink, stderr: sink, colorMode: false }));
  for (const stream of [process.stdout, process.stderr]) {
    const write = stream.write.bind(stream) as (...args: unknown[]) => boolean;
    stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      const frames = callers();
      // Libraries such as commander are among the callers of Ironkeel's own writes.
      if (!frames.some((frame) => isUsers(frame) && !frame.includes('/node_modules/'))) return write(chunk, ...rest);
      print(Buffer.from(chunk).toString(), frames);
      const done = rest.at(-1);
      if (typeof done === 'function') later(done as () => void);
      return true;
    };
  }
};

/** Captures the output of modules' top levels. `service` also tries its requests then, which is left out. */
export const captureLoadOutput = (print: (text: string) => void): void =>
  capture((text, frames) => {
    const outer = frames.slice(frames.findIndex(isUsers));
    const isTopLevel = !outer.some((frame) => frame.startsWith(`${ownDirectory}src/`) && !frame.includes('/modules/'));
    if (isTopLevel) print(text);
  });

/** Captures the output of the first run of each call. `print` gets the texts of one turn of the event loop. */
export const captureStepOutput = (isOn: () => boolean, print: (texts: readonly string[]) => void): void => {
  /** For each statement that has printed in this turn, the run in which it first did. */
  const firstRuns = new Map<string, string>();
  const texts: string[] = [];
  const flush = (): void => {
    firstRuns.clear();
    print(texts.splice(0));
  };
  capture((text, frames) => {
    if (!isOn() || frames.some((frame) => frame.startsWith(rehearsing))) return;
    const own = frames.filter(isUsers).map((frame) => frame.replace(/\?[^:]*/, ''));
    const statement = own.join();
    const run = frames.filter((frame) => repeating.some((path) => frame.startsWith(path))).join();
    if (firstRuns.size === 0) later(flush);
    if (!firstRuns.has(statement)) firstRuns.set(statement, run);
    if (firstRuns.get(statement) === run) texts.push(text);
  });
};
