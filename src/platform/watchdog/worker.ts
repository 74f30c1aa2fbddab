/** The watchdog thread. It interrupts the main thread through the inspector, which works while that thread is busy. */
import { Session } from 'node:inspector';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import type { Decision, WatchdogHooks, WatchdogSettings } from './settings.js';

/** A loop that allocates needs about 400 ms to fill a heap of 128 MiB. */
const pollMs = 20;

/** How long the main thread's event loop may stay blocked after SIGTERM. */
const sigtermGraceMs = 5000;

/** A thread that is blocked in a system call takes no interrupt. */
const interruptMsMax = 2000;

const { running, hooksName, watchesSigterm } = workerData as WatchdogSettings;

const callOf = (hook: keyof WatchdogHooks) => ({ expression: `${hooksName}.${hook}()` });

/** Node does not exit while a session is connected, so a session lasts only for one interrupt. */
const connected = (): Session => {
  const session = new Session();
  session.connectToMainThread();
  return session;
};

const endThrough = (hook: 'end' | 'endAfterSigterm'): void => {
  const session = connected();
  session.post('Runtime.evaluate', callOf(hook));
  session.disconnect();
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), interruptMsMax);
};

const inspect = (done: () => void): void => {
  const session = connected();
  const finish = (): void => {
    session.disconnect();
    done();
  };
  session.post('Runtime.evaluate', callOf('inspect'), (_, reply) => {
    const decision = (reply as { readonly result: { readonly value?: Decision } } | undefined)?.result.value;
    if (decision === 'terminate') session.post('Runtime.terminateExecution', finish);
    else finish();
    if (decision === 'end') endThrough('end');
  });
};

const watchCalls = (): void => {
  let last = 0;
  let isInspecting = false;
  setInterval(() => {
    const call = Atomics.load(running, 0);
    const isSlow = call !== 0 && call === last;
    last = call;
    if (!isSlow || isInspecting) return;
    isInspecting = true;
    inspect(() => {
      isInspecting = false;
    });
  }, pollMs);
};

interface SignalHandle {
  onsignal: () => void;
  start(signal: number): void;
}

/**
 * Node delivers signals only to the main thread's event loop, and has no public way to receive one elsewhere. If this
 * private one is missing, SIGTERM waits until the call's limit has ended the hang.
 */
const signalHandle = (): SignalHandle | undefined => {
  try {
    const { internalBinding } = createRequire(import.meta.url)('internal/test/binding');
    return new (internalBinding('signal_wrap').Signal)();
  } catch {
    return undefined;
  }
};

const watchSigterm = (): void => {
  const handle = signalHandle();
  if (handle === undefined) return;
  let deadline: NodeJS.Timeout | undefined;
  handle.onsignal = () => {
    deadline ??= setTimeout(() => endThrough('endAfterSigterm'), sigtermGraceMs);
    parentPort?.postMessage('is the event loop running?');
  };
  parentPort?.on('message', () => {
    clearTimeout(deadline);
    deadline = undefined;
  });
  handle.start(constants.signals.SIGTERM);
};

watchCalls();
if (watchesSigterm) watchSigterm();
