/** Asks a peer for its release, which the first page of its report names. */
import type { ReleaseQuestion } from '../../../node/bootstrap/outdated-peers.js';
import { encodeReportMessage, pageBytes, reportMessageIn } from './report-messages.js';

/** With a constant nonce, a peer prepares one report, however often it is asked. */
const nonce = 0;

/** The request for that page, and the reader of the answer. */
export const releaseQuestion: ReleaseQuestion = {
  message: encodeReportMessage({
    tag: 'request',
    nonce,
    page: 0,
    run: 0,
    after: 0,
    wantsUserData: false,
    padding: new Uint8Array(pageBytes),
  }),
  releaseIn: (bytes) => {
    const message = reportMessageIn(bytes);
    if (message?.tag !== 'page' || message.page !== 0) return undefined;
    return /"release":"([^"]*)"/.exec(Buffer.from(message.bytes).toString())?.[1];
  },
};
