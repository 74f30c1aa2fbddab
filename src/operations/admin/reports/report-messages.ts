/**
 * The two messages that carry a report, page by page, on the bootstrap's channel. They never reach the host, the judge
 * or the WAL. Builds that do not know them drop them.
 */
import { codecOf } from '../../../network/codec/message-codec.js';
import { schema } from '../../../network/codec/schema.js';
import { E } from '../../../spec/prelude.js';

/** A page fits into a datagram of 1,200 bytes, with encryption and a host name's envelope. */
export const pageBytes = 1000;

/** Bounds what a reader assembles. */
export const pagesMax = 1024;

/** A reader's position in a node's events. */
export interface Cursor {
  readonly run: number;
  /** The number of the last event. */
  readonly after: number;
}

/** Asks for one page. Page 0 makes the node prepare a report, which it keeps under `nonce`. */
export interface ReportRequest extends Cursor {
  readonly tag: 'request';
  readonly nonce: number;
  readonly page: number;
  readonly wantsUserData: boolean;
  /** Makes the request longer than any reply, so that a forged source address cannot amplify a flood. */
  readonly padding: Uint8Array;
}

/** One page of a report. */
export interface ReportPage {
  readonly tag: 'page';
  readonly nonce: number;
  readonly page: number;
  readonly pages: number;
  readonly bytes: Uint8Array;
}

type ReportMessage = ReportRequest | ReportPage;

/** Keeps the messages apart from the others on their channel. */
const magic = 'report';

const codec = codecOf(
  schema<{ readonly magic: string; readonly message: ReportMessage }>((S) =>
    S.struct({
      magic: S.text(magic.length),
      message: S.sum('tag')({
        request: S.struct({
          tag: S.literal('request'),
          nonce: S.nat,
          page: S.int(0, pagesMax - 1),
          run: S.nat,
          after: S.nat,
          wantsUserData: S.boolean,
          padding: S.bytes(pageBytes),
        }),
        page: S.struct({
          tag: S.literal('page'),
          nonce: S.nat,
          page: S.int(0, pagesMax - 1),
          pages: S.int(1, pagesMax),
          bytes: S.bytes(pageBytes),
        }),
      }),
    }),
  ),
);

export const encodeReportMessage = (message: ReportMessage): Uint8Array => codec.encode({ magic, message });

/** The message in `bytes`; `undefined` for any other message of the channel. */
export const reportMessageIn = (bytes: Uint8Array): ReportMessage | undefined => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right.message : undefined;
};
