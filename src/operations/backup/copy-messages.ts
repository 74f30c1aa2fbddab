/**
 * The messages with which a backup copies a node's checkpoint and WAL, and a joining node copies a restored cluster's
 * origin. They use the bootstrap's channel, and never reach the host, the judge or the WAL. Builds that do not know
 * them drop them.
 */
import * as t from 'io-ts';
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import { settingsDigestBytes } from '../../node/bootstrap/messages.js';
import { E } from '../../spec/prelude.js';
import { pageBytes } from '../admin/reports/report-messages.js';

export { pageBytes };

/** One `read` is answered with this many pages. */
export const chunkPages = 16;

export const chunkBytes = chunkPages * pageBytes;

/** Makes an `open` longer than any reply to it, so that a forged source address cannot amplify a flood. */
export const paddingBytes = 300;

/** As the first byte of that padding, it asks for only the log. */
export const prefersLog = 1;

/** As that byte, it asks for `prepared`. */
export const preparesCut = 2;

/** A paused node resumes by itself after this time. */
export const pauseMsMax = 1000;

/** The padding of an `askOrigin`. */
export const originPaddingBytes = 1000;

/** An answer must fit into one datagram. A cluster with more former names passes on the latest. */
export const formerNamesMax = 12;

/** The longest name of a cluster. */
export const nameCharsMax = 64;

/** How a member's cluster began. */
export interface OriginFacts {
  /** The digest of the snapshots; null if the cluster was not restored. */
  readonly snapshots: string | null;
  /** The digest of all cluster-wide settings. */
  readonly settings: Uint8Array;
  readonly formerNames: readonly string[];
}

/** File 0 of a copy, as JSON: the files from 1 on, and the machine's clocks when they were frozen. */
export const listingType = t.type({
  files: t.readonlyArray(t.type({ name: t.string, bytes: t.number })),
  machine: t.type({ boot: t.union([t.string, t.null]), uptimeMs: t.number, dateMs: t.number }),
});

export type Listing = t.TypeOf<typeof listingType>;

/** The client chooses `nonce`. The node chooses `token`, which proves that the client receives at its address. */
export type CopyMessage =
  | { readonly tag: 'open'; readonly nonce: number; readonly padding: Uint8Array }
  | { readonly tag: 'opened'; readonly nonce: number; readonly token: number; readonly listingBytes: number }
  | { readonly tag: 'refused'; readonly nonce: number; readonly why: string }
  | { readonly tag: 'read'; readonly token: number; readonly file: number; readonly chunk: number }
  | {
      readonly tag: 'page';
      readonly nonce: number;
      readonly file: number;
      readonly page: number;
      readonly bytes: Uint8Array;
    }
  | { readonly tag: 'close'; readonly token: number }
  | { readonly tag: 'prepared'; readonly nonce: number; readonly token: number }
  | { readonly tag: 'pause'; readonly token: number; readonly wantsLog: boolean }
  | { readonly tag: 'paused'; readonly nonce: number }
  | { readonly tag: 'resume'; readonly token: number }
  | { readonly tag: 'resumed'; readonly nonce: number; readonly wasStill: boolean }
  | { readonly tag: 'openCut'; readonly nonce: number; readonly token: number; readonly wantsLog: boolean }
  | { readonly tag: 'saved'; readonly nonce: number }
  | { readonly tag: 'noted'; readonly nonce: number }
  | { readonly tag: 'askOrigin'; readonly nonce: number; readonly padding: Uint8Array }
  | ({ readonly tag: 'origin'; readonly nonce: number } & OriginFacts)
  | { readonly tag: 'openOrigin'; readonly nonce: number; readonly padding: Uint8Array };

/** Keeps the messages apart from the others on their channel. */
const magic = 'backup';

const codec = codecOf(
  schema<{ readonly magic: string; readonly message: CopyMessage }>((S) =>
    S.struct({
      magic: S.text(magic.length),
      message: S.sum('tag')({
        open: S.struct({ tag: S.literal('open'), nonce: S.nat, padding: S.bytes(paddingBytes) }),
        opened: S.struct({ tag: S.literal('opened'), nonce: S.nat, token: S.nat, listingBytes: S.int(1, 1 << 20) }),
        refused: S.struct({ tag: S.literal('refused'), nonce: S.nat, why: S.text(256) }),
        read: S.struct({ tag: S.literal('read'), token: S.nat, file: S.nat, chunk: S.nat }),
        page: S.struct({ tag: S.literal('page'), nonce: S.nat, file: S.nat, page: S.nat, bytes: S.bytes(pageBytes) }),
        close: S.struct({ tag: S.literal('close'), token: S.nat }),
        askOrigin: S.struct({ tag: S.literal('askOrigin'), nonce: S.nat, padding: S.bytes(originPaddingBytes) }),
        origin: S.struct({
          tag: S.literal('origin'),
          nonce: S.nat,
          snapshots: S.nullable(S.text(64)),
          settings: S.bytes(settingsDigestBytes),
          formerNames: S.list(S.text(nameCharsMax), formerNamesMax),
        }),
        openOrigin: S.struct({ tag: S.literal('openOrigin'), nonce: S.nat, padding: S.bytes(paddingBytes) }),
        prepared: S.struct({ tag: S.literal('prepared'), nonce: S.nat, token: S.nat }),
        pause: S.struct({ tag: S.literal('pause'), token: S.nat, wantsLog: S.boolean }),
        paused: S.struct({ tag: S.literal('paused'), nonce: S.nat }),
        resume: S.struct({ tag: S.literal('resume'), token: S.nat }),
        resumed: S.struct({ tag: S.literal('resumed'), nonce: S.nat, wasStill: S.boolean }),
        openCut: S.struct({ tag: S.literal('openCut'), nonce: S.nat, token: S.nat, wantsLog: S.boolean }),
        saved: S.struct({ tag: S.literal('saved'), nonce: S.nat }),
        noted: S.struct({ tag: S.literal('noted'), nonce: S.nat }),
      }),
    }),
  ),
);

export const encodeCopyMessage = (message: CopyMessage): Uint8Array => codec.encode({ magic, message });

/** The message in `bytes`; `undefined` for any other message of the channel. */
export const copyMessageIn = (bytes: Uint8Array): CopyMessage | undefined => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right.message : undefined;
};
