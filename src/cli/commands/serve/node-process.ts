/**
 * Process-wide setup of `ironkeel serve`: output streams, warnings, uncaught errors and SIGTERM. It runs before the
 * command's modules and the cluster configuration are loaded, so it imports little.
 */

import { parseArgs } from 'node:util';
import { boundOutputs, nodeEvents, startLog } from '../../../cluster/server/process-log.js';
import { exitCodes } from '../../../platform/outcome.js';
import { stackOf } from '../../../spec/error-stack.js';
import type { Log } from '../../../tools/status/events.js';
import { exceptionWithoutData } from '../../../tools/status/withheld.js';
import { environmentValue } from '../../environment-flags.js';

/** How long an exiting node waits for the readers of its output. */
const flushMsMax = 1_000;

/** How `main` ends a process. */
export interface ProcessEnd {
  readonly exit: (code: number) => void;
  /** Reports an error that is not the caller's, and exits with 3. */
  readonly fail: (error: unknown) => void;
}

let startupHandler: (() => void) | undefined;
let hangUpHandler: (() => void) | undefined;
let missedHangUp = false;

/**
 * Replaces the SIGTERM handler of the startup phase. The new one is added first, so that no signal falls in between.
 */
export const onTerminate = (handler: () => void): void => {
  process.on('SIGTERM', handler);
  if (startupHandler !== undefined) process.off('SIGTERM', startupHandler);
};

/** Ends a node whose event loop has stayed blocked after SIGTERM. That is as safe as a crash. */
export const endHungNode = (): void => {
  if (startupHandler !== undefined && process.listeners('SIGTERM').includes(startupHandler)) startupHandler();
  nodeEvents.log('info', 'stopping', { why: 'SIGTERM, while the node hangs' });
  nodeEvents.log('error', 'stopped', { exitCode: exitCodes.internal });
  process.exit(exitCodes.internal);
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
  const outputs = boundOutputs();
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
      const message = error instanceof Error ? error.message : String(error);
      const stack = stackOf(error);
      log('error', 'internal', exceptionWithoutData(stack), { message, stack });
      process.exit(exitCodes.internal);
    },
  };
};
