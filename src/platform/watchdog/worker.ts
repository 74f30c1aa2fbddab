/** The watchdog thread. It interrupts the main thread through the inspector, which works while that thread is busy. */
import { writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { CallBoard } from './call-board.js';
import { killProcess } from './kill-process.js';
import { beatMs, type Decision, pollMs, type WatchdogHooks, type WatchdogSettings } from './settings.js';

/** How long the main thread's event loop may stay blocked after SIGTERM. */
const sigtermGraceMs = 5000;

/** A thread that is blocked in a system call takes no interrupt. */
const interruptMsMax = 2000;

const { running, board, hooksName, watchesSigterm } = workerData as WatchdogSettings;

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
  setTimeout(killProcess, interruptMsMax);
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

const cpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

/** Ends the process if its call has ignored an interrupt for too long. The next process finds the call's note. */
const killIfHung = (usedCpuMs: number, elapsedMs: number): void => {
  const call = new CallBoard(board).read();
  if (call === undefined || (usedCpuMs <= call.cpuMsMax && elapsedMs <= call.elapsedMsMax)) return;
  const cut = call.note.lastIndexOf('\n');
  try {
    if (cut > 0) writeFileSync(call.note.slice(0, cut), call.note.slice(cut + 1), { mode: 0o600 });
  } finally {
    killProcess();
  }
};

const watchCalls = (): void => {
  let last = 0;
  let beat = { number: 0, polls: 0 };
  /** The interrupt that the main thread has yet to take. Polls measure its age, because a paused process has none. */
  let pending: { readonly call: number; readonly cpuMs: number; polls: number } | undefined;
  setInterval(() => {
    const call = Atomics.load(running, 0);
    const number = Atomics.load(running, 1);
    beat = { number, polls: number === beat.number ? beat.polls + 1 : 0 };
    const isSlow = call === 0 ? number !== 0 && beat.polls * pollMs > 2 * beatMs : call === last;
    last = call;
    if (pending?.call === call) killIfHung(cpuMs() - pending.cpuMs, pollMs * ++pending.polls);
    if (!isSlow || pending !== undefined) return;
    pending = { call, cpuMs: cpuMs(), polls: 0 };
    inspect(() => {
      pending = undefined;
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
