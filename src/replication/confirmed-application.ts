/** Gives a user's application over bytes a history of its results (README.md, "Confirmed results"). */
import { differenceDigest } from '../protocol/maps/difference-digest.js';
import { extendedHistory, firstHistory } from '../protocol/maps/history-digest.js';
import { seekingHiddenWrites } from '../protocol/purity/hidden-writes.js';
import { equalBytes } from '../spec/bytes.js';
import { E } from '../spec/prelude.js';
import { confirmedBytesVersion, type ResultHistory } from '../spec/result-history.js';
import { settingIn } from './service/history.js';
import type { AnyApplication } from './shared/application.js';

const marker = 'ironkeel.confirmed';

/** The replicated state while the cluster confirms results. At other times it is the application's own. */
interface ConfirmedState {
  readonly [marker]: 1;
  readonly history: ResultHistory;
  readonly state: unknown;
}

const isConfirmed = (app: unknown): app is ConfirmedState =>
  typeof app === 'object' && app !== null && (app as ConfirmedState)[marker] === 1;

const confirmed = (state: unknown, history: ResultHistory): ConfirmedState => ({ [marker]: 1, history, state });

const ownIn = (app: unknown): unknown => (isConfirmed(app) ? app.state : app);

/** An unchanged state keeps its identity, by which a leader recognizes a read. */
const withOwn = (app: unknown, state: unknown): unknown => {
  if (!isConfirmed(app)) return state;
  return state === app.state ? app : confirmed(state, app.history);
};

/** The bytes of a request may be data, so operators see this name for all of them. */
const requestName = 'a request';

/** An application may have its own form of pieces, so the digest travels in a header before the first one. */
const pieceMark = new TextEncoder().encode(`\0${marker}\0`);
const headerBytes = pieceMark.length + Float64Array.BYTES_PER_ELEMENT;

const withHeader = (piece: Uint8Array, { history }: ConfirmedState): Uint8Array => {
  const bytes = new Uint8Array(headerBytes + piece.length);
  bytes.set(pieceMark);
  new DataView(bytes.buffer).setFloat64(pieceMark.length, history.digest);
  bytes.set(piece, headerBytes);
  return bytes;
};

const digestInHeader = (bytes: Uint8Array): number | undefined =>
  bytes.length >= headerBytes && equalBytes(bytes.subarray(0, pieceMark.length), pieceMark)
    ? new DataView(bytes.buffer, bytes.byteOffset).getFloat64(pieceMark.length)
    : undefined;

/** `application`, whose state holds a history once the log has started one. Its own code never sees that. */
export const withResultHistory = (application: AnyApplication): AnyApplication => {
  const { applyMany, sizeOf, comparedPart, healthFigures } = application;
  return {
    ...application,
    apply: (app, request, timeMs) => {
      if (!isConfirmed(app)) return application.apply(app, request, timeMs);
      const applied = seekingHiddenWrites(() => application.apply(app.state, request, timeMs));
      return { ...applied, state: withOwn(app, applied.state) };
    },
    ...(applyMany && {
      applyMany: (app, requests, timeMs) => {
        const { state, replies } = applyMany(ownIn(app), requests, timeMs);
        return { state: withOwn(app, state), replies };
      },
    }),
    piece: (app, after, bytesMax, protocolVersion) => {
      const piece = application.piece(ownIn(app), after, bytesMax, protocolVersion);
      if (piece === undefined || after !== null || !isConfirmed(app)) return piece;
      return { bytes: withHeader(piece.bytes, app), next: piece.next };
    },
    join: (app, bytes) => {
      const digest = isConfirmed(app) ? undefined : digestInHeader(bytes);
      if (digest === undefined) return E.map((state) => withOwn(app, state))(application.join(ownIn(app), bytes));
      const first = application.join(app, bytes.slice(headerBytes));
      return E.map((state) => confirmed(state, { digest, request: requestName }))(first);
    },
    ...(sizeOf && { sizeOf: (app) => sizeOf.call(application, ownIn(app)) }),
    ...(comparedPart && { comparedPart: (app, turn, version) => comparedPart(ownIn(app), turn, version) }),
    ...(healthFigures && { healthFigures: (app) => healthFigures(ownIn(app)) }),
    restoredService: (app) => E.right(ownIn(app)),
    historySince: confirmedBytesVersion,
    historyOf: (app) => (isConfirmed(app) ? app.history : undefined),
    command: (app, command) => {
      const isOn = settingIn(command);
      if (isOn === undefined || isOn === isConfirmed(app)) return app;
      return isOn ? confirmed(app, { ...firstHistory(app), request: requestName }) : ownIn(app);
    },
    recorded: (before, after, reply) => {
      if (!isConfirmed(before)) return after;
      const state = ownIn(after);
      const change = differenceDigest(before.state, state);
      return confirmed(state, extendedHistory(before.history, change, requestName, reply));
    },
  };
};
