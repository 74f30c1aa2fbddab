/**
 * The checks of an engine's monitor that concern the replicated service (docs/monitor.md, "Checks in the links"). They
 * are trusted, and each throws to refuse the step.
 */
import { equalBytes } from '../../spec/bytes.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { executionOf } from '../protocol/execution-report.js';
import { encodeSessionParts } from '../protocol/sessions.js';
import type { Executor, Outbound, ServiceReplica } from '../protocol/state.js';
import { type Message, versionOf } from '../shared/messages.js';
import { type ByteParts, sliceOfParts } from '../shared/session-parts.js';
import { supplyScaleMax } from '../shared/streaming.js';
import { checkAnswers, isReceivedRead, type ServiceStep } from './monitored-answers.js';
import { WaitingReads } from './monitored-reads.js';

/** The bytes whose execution led from `was` to `is`. */
export const executedBatch = (was: Executor, is: Executor): Uint8Array => {
  const report = executionOf(is);
  if (report?.from !== was.machine) throw new Error('the replicated state is not the result of executing one batch');
  return report.batch;
};

/** Whether these are the sessions and the application's state of `s`. */
export const isStateOf = (s: ServiceReplica, { head, tail = [] }: ByteParts, app: unknown): boolean => {
  const { machine } = s.executor;
  if (!Object.is(app, machine.app)) return false;
  const own = encodeSessionParts(machine, s.constants.configuration.parameters.sessionWindow);
  const ownTail = own.tail ?? [];
  const isSameTail =
    ownTail.length === tail.length && ownTail.every((one, i) => equalBytes(one, tail[i] as Uint8Array));
  return isSameTail && equalBytes(own.head, head);
};

/** Whether `s` already keeps this snapshot, under the same position, for any receiver. */
const keeps = ({ transfer: { outbound, outboundApps } }: ServiceReplica, o: Outbound, app: unknown): boolean => {
  for (const [to, { opn, sessions, tail }] of outbound) {
    const isSame = opn === o.opn && sessions === o.sessions && tail === o.tail;
    if (isSame && outboundApps.has(to) && Object.is(outboundApps.get(to), app)) return true;
  }
  return false;
};

const isPieceOf = ({ after: s, step }: ServiceStep, to: EndPoint, m: Message<'statePiece'>): boolean => {
  const { at, next } = m;
  const o = s.transfer.outbound.get(to);
  if (o?.opn !== m.opn || !s.transfer.outboundApps.has(to)) return false;
  if (at.tag === 'sessions') {
    const { bytes, hasMore } = sliceOfParts({ head: o.sessions, tail: o.tail }, at.offset, m.bytes.length);
    return equalBytes(bytes, m.bytes) && next?.tag === (hasMore ? 'sessions' : 'app');
  }
  const { app, parameters } = s.constants.configuration;
  const { witness = 1 } = (o.stream === undefined ? step : {}) as { readonly witness?: number };
  const scale = witness > 1 ? Math.min(Math.floor(witness), supplyScaleMax(parameters.pieceBytesMax)) : 1;
  const version = versionOf(s.executor.machine.membership);
  const own = app.piece(s.transfer.outboundApps.get(to), at.after, scale * parameters.pieceBytesMax, version);
  if (own === undefined || !equalBytes(own.bytes, m.bytes)) return false;
  if (own.next === null) return next === null;
  return next?.tag === 'app' && next.after !== null && equalBytes(own.next, next.after);
};

/** A snapshot begins as the state at the executor's position and never changes. Each piece must be cut from one. */
export const checkTransfer = (taken: ServiceStep): void => {
  const { before, after, sends } = taken;
  const { outbound, outboundApps } = after.transfer;
  if (outbound !== before.transfer.outbound || outboundApps !== before.transfer.outboundApps)
    for (const [to, o] of outbound) {
      const app = outboundApps.get(to);
      if (!outboundApps.has(to) || keeps(before, o, app)) continue;
      if (o.opn !== after.executor.opsComplete || !isStateOf(after, { head: o.sessions, tail: o.tail }, app))
        throw new Error(`the snapshot for ${to} is not the state that position ${o.opn} had`);
    }
  for (let i = 0; i < sends.length; i++) {
    const { target, message } = sends[i] as ServiceStep['sends'][number];
    if (message.tag === 'statePiece' && !isPieceOf(taken, target, message as Message<'statePiece'>))
      throw new Error(`a piece for ${target} is not cut from the snapshot of its position`);
  }
};

/** For the link of an engine's monitor. Each check throws to refuse the step. */
export const serviceMonitoring = { checkAnswers, executedBatch, isReceivedRead, isStateOf, WaitingReads };
