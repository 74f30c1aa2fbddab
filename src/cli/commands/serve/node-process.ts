/**
 * Process-wide setup of `ironkeel serve`: output streams, warnings, uncaught errors and SIGTERM. It runs before the
 * command's modules and the cluster configuration are loaded, so it imports little.
 */
import { parseArgs } from 'node:util';
import { type Log, type LogLevel, NodeEvents } from '../../../system/monitoring/events.js';
import { exitCodes } from '../../../system/tools/outcome.js';
import { environmentValue } from '../../environment-flags.js';
import { BoundedOutput } from '../../output/bounded-output.js';
import { logWriter } from '../../output/log.js';

/** How long an exiting node waits for the readers of its output. */
const flushMsMax = 1_000;

/** How `main` ends a process. */
export interface ProcessEnd {
  readonly exit: (code: number) => void;
  /** Reports an error that is not the caller's, and exits with 3. */
  readonly fail: (error: unknown) => void;
}

let outputs: readonly BoundedOutput[] = [];
let startupHandler: (() => void) | undefined;
let hangUpHandler: (() => void) | undefined;
let missedHangUp = false;
let endLog: (() => void) | undefined;

/** The events of the node that this process runs. */
export const nodeEvents = new NodeEvents();

/** Writes the events from `minimum` upwards to stderr, in place of an earlier such setting. */
export const startLog = (node: string, minimum: LogLevel): void => {
  endLog?.();
  endLog = nodeEvents.subscribe(logWriter(node, minimum, (line) => process.stderr.write(line)));
};

/** Lines of stdout and stderr that this process has dropped. */
export const droppedOutputLines = (): number => outputs.reduce((sum, output) => sum + output.droppedLines, 0);

/**
 * Replaces the SIGTERM handler of the startup phase. The new one is added first, so that no signal falls in between.
 */
export const onTerminate = (handler: () => void): void => {
  process.on('SIGTERM', handler);
  if (startupHandler !== undefined) process.off('SIGTERM', startupHandler);
};

/** Sets the SIGHUP handler, and calls it if the signal arrived while the node was starting. */
export const onHangUp = (handler: () => void): void => {
  hangUpHandler = handler;
  if (missedHangUp) handler();
};

/** The value of `--node`. The command itself reports mistakes in the flags. */
const nodeIdIn = (argv: readonly string[]): string => {
  const { node } = parseArgs({ args: [...argv], options: { node: { type: 'string' } }, strict: false }).values;
  return typeof node === 'string' ? node : (environmentValue('--node') ?? '');
};

/** Node.js prints warnings as plain text, from a listener that `--no-warnings` leaves out. */
const logWarnings = (log: Log): void => {
  const printer = process.listeners('warning').find(({ name }) => name === 'onWarning');
  if (printer === undefined) return;
  process.off('warning', printer);
  process.on('warning', ({ name, code, message }: NodeJS.ErrnoException) =>
    log('warn', 'runtimeWarning', { message, name, code }),
  );
};

/** Prepares this process to run the node that `argv` describes. Call it once. */
export const prepareNodeProcess = (argv: readonly string[]): ProcessEnd => {
  const { log } = nodeEvents;
  startLog(nodeIdIn(argv), 'info');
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
  logWarnings(log);
  // The kernel ignores a signal to PID 1 that has no handler. A starting node has acknowledged nothing, and every step
  // of startup is safe against a crash, so it can exit at once.
  startupHandler = () => {
    log('info', 'stopping', { why: 'SIGTERM' });
    log('info', 'stopped', { exitCode: exitCodes.ok });
    process.exit(exitCodes.ok);
  };
  process.on('SIGTERM', startupHandler);
  process.on('SIGHUP', () => {
    if (hangUpHandler === undefined) missedHangUp = true;
    else hangUpHandler();
  });
  return {
    exit: (code) => {
      // The outcome is settled: a signal during the flush must not turn a failure into exit code 0.
      onTerminate(() => process.exit(code));
      void Promise.all(outputs.map((output) => output.flush(flushMsMax))).then(() => process.exit(code));
    },
    fail: (error) => {
      const { message, stack } = error instanceof Error ? error : { message: String(error), stack: undefined };
      log('error', 'internal', { message, stack });
      process.exit(exitCodes.internal);
    },
  };
};
