/** Carries what only monitoring needs from deep layers to a node's metrics. No signal holds users' data. */
import { channel } from 'node:diagnostics_channel';

/** How a service's request ended. It is `failed` after a bug, and `refused` if its reply is any other error. */
export type RequestOutcome = 'ok' | 'refused' | 'failed';

export type Signal =
  | { readonly tag: 'loginRefused'; readonly credential: 'password' | 'certificate' | 'token' }
  | { readonly tag: 'backupSaved' }
  /** `isOnLeader`: the request runs outside the node's steps, and nothing repeats it. */
  | { readonly tag: 'requestBegan'; readonly isOnLeader: boolean }
  | { readonly tag: 'requestEnded' }
  /** The checks run a request several times between those two, and the last result counts. */
  | { readonly tag: 'requestResult'; readonly name: string; readonly outcome: RequestOutcome };

/** A channel reaches the node even if a service's module has loaded another copy of this package. */
const signals = channel('ironkeel.signal');

/** Whether anything listens, so that a hot path can skip the work of a signal. */
export const isSignalWanted = (): boolean => signals.hasSubscribers;

export const sendSignal = (signal: Signal): void => signals.publish(signal);

/** Calls `listener` with each signal of this thread. Returns how to stop. */
export const onSignal = (listener: (signal: Signal) => void): (() => void) => {
  const receive = (message: unknown): void => listener(message as Signal);
  signals.subscribe(receive);
  return () => void signals.unsubscribe(receive);
};

/** Runs one request of a service, with all its checks. */
export const asOneRequest = <A>(work: () => A, isOnLeader = false): A => {
  if (!isSignalWanted()) return work();
  sendSignal({ tag: 'requestBegan', isOnLeader });
  const result = work();
  sendSignal({ tag: 'requestEnded' });
  return result;
};
