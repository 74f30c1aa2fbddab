/** The log and the output streams of a process that runs only one node. */
import { type LogLevel, NodeEvents } from '../../tools/status/events.js';
import { BoundedOutput } from './bounded-output.js';
import { type LogSettings, logWriter } from './log.js';

let outputs: readonly BoundedOutput[] = [];
let settings: LogSettings | undefined;
let endLog: (() => void) | undefined;

/** The events of the node that this process runs. */
export const nodeEvents = new NodeEvents();

/** Writes the events from `minimum` upwards to stderr, in place of an earlier such setting. */
export const startLog = (node: string, minimum: LogLevel): void => {
  endLog?.();
  settings = { node, minimum };
  endLog = nodeEvents.subscribe(logWriter(node, minimum, (line) => process.stderr.write(line)));
};

/** The settings of `startLog`; `undefined` in a program that embeds its nodes. */
export const logSettings = (): LogSettings | undefined => settings;

/** Lines of stdout and stderr that this process has dropped. */
export const droppedOutputLines = (): number => outputs.reduce((sum, output) => sum + output.droppedLines, 0);

/** Makes stdout and stderr drop lines when they are not writable, and logs each loss. Call it once. */
export const boundOutputs = (): readonly BoundedOutput[] => {
  const { log } = nodeEvents;
  outputs = (['stdout', 'stderr'] as const).map(
    (stream) =>
      new BoundedOutput(process[stream], (lines) =>
        log('warn', 'logDropped', {
          message: `${lines} lines were dropped because ${stream} was not writable`,
          stream,
          lines,
        }),
      ),
  );
  return outputs;
};
