/** The hooks through which an engine executes a store, whatever code has computed its effects. */
import { closeMaps, startClosingMaps, storageMistake } from '../../protocol/purity/storable.js';
import { joinPiece, pieceOf } from '../../protocol/values/pieces.js';
import { sampleOf } from '../../protocol/values/sample.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import type { ResultHistory } from '../../spec/result-history.js';
import type { AnyApplication, Applied, Hooks, Reexecuted } from '../shared/application.js';
import { effectsVersion } from '../shared/requests.js';
import { refusalStarts } from '../shared/service-operations.js';
import type { Contents, LoggedCode } from './contents.js';
import type { SharedContents } from './shared-contents.js';
import { afterCommand, afterRequest, isStore, type Store, storeMarker } from './store.js';

/** The code that ran under an earlier protocol version. */
export const unknownCode: LoggedCode = {
  builds: [],
  sinceMs: 0,
  isEdited: false,
  init: null,
  invariants: [],
  signatures: '[]',
  layout: {},
};

/** A store before its first claim. */
export const firstStore = (contents: Contents, limitBytes: number | null, history: ResultHistory | null): Store => ({
  [storeMarker]: 1,
  epoch: 0,
  owner: 0,
  link: 0,
  staged: [],
  limitBytes,
  clock: [0, 0],
  ...contents,
  history,
});

/**
 * Precedes each piece of a store, which looks like any other object until its last piece has arrived. An application
 * over bytes may have pieces of its own, so one byte would not tell them apart.
 */
const pieceMark = new TextEncoder().encode(`\0${storeMarker}\0`);

const transferOver = (earlier: AnyApplication): Pick<AnyApplication, 'piece' | 'join'> => ({
  piece: (app, after, bytesMax, protocolVersion) => {
    if (!isStore(app)) return earlier.piece(app, after, bytesMax, protocolVersion);
    const piece = pieceOf(app, after, bytesMax);
    return piece && { bytes: new Uint8Array(Buffer.concat([pieceMark, piece.bytes])), next: piece.next };
  },
  join: (app, bytes) => {
    if (!equalBytes(bytes.subarray(0, pieceMark.length), pieceMark)) return earlier.join(app, bytes);
    startClosingMaps();
    const joined = joinPiece(app, bytes.subarray(pieceMark.length));
    const mistake = E.isRight(joined) ? storageMistake(app, joined.right, 1) : undefined;
    return mistake === undefined ? joined : E.left(mistake);
  },
});

const quotaReplyStart = Buffer.from(`{"error":"${refusalStarts.QuotaFull}the memory quota`);

/** Only the leader runs a request, so the other replicas learn from its reply that the store is full. */
const withQuotaMark = (applied: Applied<unknown>): Applied<unknown> => {
  const { buffer, byteOffset, length } = applied.reply;
  const isRefused =
    length > quotaReplyStart.length && Buffer.from(buffer, byteOffset, length).includes(quotaReplyStart);
  return isRefused ? { ...applied, isOverQuota: true } : applied;
};

/** `earlier` executes every other state, until the switch to effects has made a store of it with `converted`. */
export const storeOver = (
  earlier: Reexecuted,
  shared: SharedContents,
  converted: (app: unknown) => Store,
): Hooks<'piece' | 'join' | 'apply' | 'effects' | 'command' | 'upgraded' | 'comparedPart' | 'historyOf'> => ({
  ...transferOver(earlier),
  // Only a read that the evaluator has not taken gets here. The answer sends its client to the log.
  apply: (app, operation, nowMs) =>
    isStore(app)
      ? { state: app, reply: new Uint8Array(), timeless: false }
      : withQuotaMark(earlier.apply(app, operation, nowMs)),
  effects: {
    areLogged: isStore,
    apply: (app, value, timeMs) => {
      const applied = afterRequest(app as Store, value, timeMs, shared);
      return applied && withQuotaMark(applied);
    },
  },
  command: (app, command, nowMs) => {
    if (isStore(app)) return afterCommand(app, command, nowMs, shared);
    return command.command === 'claim' || command.bytes !== undefined ? app : earlier.command(app, command, nowMs);
  },
  upgraded: (app, protocolVersion) => {
    if (isStore(app)) return app;
    if (protocolVersion < effectsVersion) return earlier.upgraded(app, protocolVersion);
    const store = converted(app);
    closeMaps(store.state);
    return store;
  },
  comparedPart: (app, turn, version) => {
    if (!isStore(app)) return earlier.comparedPart?.(app, turn, version);
    // Replicas differ before the first effect if `init` reads a clock.
    return app.code === null ? null : sampleOf(app, turn);
  },
  historyOf: (app) => (isStore(app) ? (app.history ?? undefined) : earlier.historyOf(app)),
});
