/** Keeps a digest of everything that a service has done in its state, so that restarts and transfers carry it. */
import { differenceDigest } from '../../protocol/maps/difference-digest.js';
import { extendedHistory, firstStateBytesMax, historyFrom } from '../../protocol/maps/history-digest.js';
import { isFreezing } from '../../protocol/purity/storable.js';
import type { ServiceCommand } from '../shared/application.js';
import type { ManagedState } from './state.js';

/**
 * The command that starts or ends the history. It is a switch to version 0, which no service has: a further kind of
 * command would break the programs that handle each of the released kinds.
 */
export const historyCommand = (isOn: boolean): ServiceCommand => ({ command: 'switch', values: [0, Number(isOn)] });

/** What a `historyCommand` asks for; `undefined` for other commands. */
export const settingIn = ({ command, values }: ServiceCommand): boolean | undefined =>
  command === 'switch' && values[0] === 0 ? values[1] === 1 : undefined;

/** `app` with a history, or without one. */
export const withHistory = (app: ManagedState, isOn: boolean): ManagedState => {
  const { history, ...rest } = app;
  if (isOn === (history !== undefined)) return app;
  if (!isOn) return rest;
  const covered = app.usedBytes <= firstStateBytesMax ? rest : { ...rest, state: undefined, timers: undefined };
  return { ...rest, history: historyFrom(covered) };
};

/** `after`, whose history also covers the change from `before`, which a timer or a command has made. */
export const recorded = (before: ManagedState, after: ManagedState, request: string): ManagedState => {
  const { history } = before;
  if (history === undefined || after === before) return after;
  return { ...after, history: extendedHistory(history, differenceDigest(before, after), request) };
};

/** The fields that a request can change. The others would add nothing to the digest of its change. */
const effectsIn = ({ state, timers, usedBytes }: ManagedState): object => ({ state, timers, usedBytes });

/** Like `recorded`, for a request and its reply. */
export const withReply = (before: ManagedState, after: ManagedState, request: string, reply: string): ManagedState => {
  const { history } = before;
  if (history === undefined) return after;
  const change = differenceDigest(effectsIn(before), effectsIn(after));
  const next = { ...after, history: Object.freeze(extendedHistory(history, change, request, reply)) };
  // All its parts are frozen by now, and the next request would otherwise visit each of them to find that out.
  return isFreezing() ? Object.freeze(next) : next;
};
