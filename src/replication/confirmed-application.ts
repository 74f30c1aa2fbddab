/** Gives a user's application over bytes a history of its results (README.md, "Confirmed results"). */

import { differenceDigest } from '../protocol/maps/difference-digest.js';
import { extendedHistory, firstHistory } from '../protocol/maps/history-digest.js';
import { seekingHiddenWrites } from '../protocol/purity/hidden-writes.js';
import { reloading, withReloadedState } from '../protocol/purity/reloaded.js';
import { equalBytes } from '../spec/bytes.js';
import { E } from '../spec/prelude.js';
import { confirmedBytesVersion, type ResultHistory } from '../spec/result-history.js';
import { settingIn } from './service/history.js';
import type { AnyApplication, AppliedMany, Reexecuted } from './shared/application.js';
import { reloadsVersion } from './shared/requests.js';

const marker = 'ironkeel.confirmed';

/** What a replica keeps beside the application's own state. */
interface Additions {
  /** Present while the cluster confirms results. */
  readonly history?: ResultHistory | undefined;
  /** From `reloadsVersion` on. */
  readonly reloads?: true | undefined;
}

/** The replicated state while it has additions. At other times it is the application's own. */
interface ConfirmedState extends Additions {
  readonly [marker]: 1;
  readonly state: unknown;
}

const isConfirmed = (app: unknown): app is ConfirmedState =>
  typeof app === 'object' && app !== null && (app as ConfirmedState)[marker] === 1;

const confirmed = (state: unknown, { history, reloads }: Additions): unknown =>
  history || reloads ? { [marker]: 1, ...(history && { history }), state, ...(reloads && { reloads }) } : state;

const additionsIn = (app: unknown): Additions => (isConfirmed(app) ? app : {});

export const ownIn = (app: unknown): unknown => (isConfirmed(app) ? app.state : app);

/** An unchanged state keeps its identity, by which a leader recognizes a read. */
const withOwn = (app: unknown, state: unknown): unknown => {
  if (!isConfirmed(app)) return state;
  return state === app.state ? app : confirmed(state, app);
};

/** The bytes of a request may be data, so operators see this name for all of them. */
const requestName = 'a request';

/** An application may have its own form of pieces, so the additions travel in a header before the first one. */
const pieceMark = new TextEncoder().encode(`\0${marker}\0`);
/** Has the same length as `pieceMark`. A digest of NaN stands for no history. */
const reloadsMark = new TextEncoder().encode(`\0${marker}\x01`);
const headerBytes = pieceMark.length + Float64Array.BYTES_PER_ELEMENT;

const withHeader = (piece: Uint8Array, { history, reloads }: ConfirmedState): Uint8Array => {
  const bytes = new Uint8Array(headerBytes + piece.length);
  bytes.set(reloads ? reloadsMark : pieceMark);
  new DataView(bytes.buffer).setFloat64(pieceMark.length, history?.digest ?? Number.NaN);
  bytes.set(piece, headerBytes);
  return bytes;
};

const additionsInHeader = (bytes: Uint8Array): Additions | undefined => {
  const mark = bytes.subarray(0, pieceMark.length);
  const reloads = equalBytes(mark, reloadsMark) || undefined;
  if (bytes.length < headerBytes || !(reloads || equalBytes(mark, pieceMark))) return undefined;
  const digest = new DataView(bytes.buffer, bytes.byteOffset).getFloat64(pieceMark.length);
  return { history: Number.isNaN(digest) ? undefined : { digest, request: requestName }, reloads };
};

/** `application`, whose state holds a history once the log has started one. Its own code never sees that. */
export const withResultHistory = (application: AnyApplication): Reexecuted => {
  const { applyMany, sizeOf, comparedPart, healthFigures } = application;
  return {
    ...application,
    apply: (app, request, timeMs) => {
      if (!isConfirmed(app)) return application.apply(app, request, timeMs);
      const underRules = app.reloads ? reloading : seekingHiddenWrites;
      const applied = underRules(() => application.apply(app.state, request, timeMs));
      return { ...applied, state: withOwn(app, applied.state) };
    },
    ...(applyMany && {
      applyMany: (app, requests, timeMs) => {
        const run = (own: unknown): AppliedMany<unknown> => applyMany(own, requests, timeMs);
        const { state, replies } = additionsIn(app).reloads
          ? withReloadedState('applyMany', ownIn(app), run, application)
          : run(ownIn(app));
        return { state: withOwn(app, state), replies };
      },
    }),
    piece: (app, after, bytesMax, protocolVersion) => {
      const piece = application.piece(ownIn(app), after, bytesMax, protocolVersion);
      if (piece === undefined || after !== null || !isConfirmed(app)) return piece;
      return { bytes: withHeader(piece.bytes, app), next: piece.next };
    },
    join: (app, bytes) => {
      const additions = isConfirmed(app) ? undefined : additionsInHeader(bytes);
      if (additions === undefined) return E.map((state) => withOwn(app, state))(application.join(ownIn(app), bytes));
      const first = application.join(app, bytes.slice(headerBytes));
      return E.map((state) => confirmed(state, additions))(first);
    },
    ...(sizeOf && { sizeOf: (app) => sizeOf.call(application, ownIn(app)) }),
    ...(comparedPart && { comparedPart: (app, turn, version) => comparedPart(ownIn(app), turn, version) }),
    ...(healthFigures && { healthFigures: (app) => healthFigures(ownIn(app)) }),
    restoredService: (app) => E.right(ownIn(app)),
    historySince: confirmedBytesVersion,
    historyOf: (app) => additionsIn(app).history,
    upgraded: (app, version) =>
      version < reloadsVersion ? app : confirmed(ownIn(app), { ...additionsIn(app), reloads: true }),
    command: (app, command) => {
      const isOn = settingIn(command);
      const { history, reloads } = additionsIn(app);
      if (isOn === undefined || isOn === (history !== undefined)) return app;
      const own = ownIn(app);
      return confirmed(own, { history: isOn ? { ...firstHistory(own), request: requestName } : undefined, reloads });
    },
    recorded: (before, after, reply) => {
      if (!isConfirmed(before) || before.history === undefined) return after;
      const state = ownIn(after);
      const change = differenceDigest(before.state, state);
      return confirmed(state, { ...before, history: extendedHistory(before.history, change, requestName, reply) });
    },
  };
};
