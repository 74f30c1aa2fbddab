/** Support for journals and node traces of version 1, whose messages use wire version 2. */
import type { Audits, ClusterJournals } from '../checks/audit/index.js';
import { E } from '../spec/prelude.js';

/** Decodes the bytes of one message. `Left`: they are not a message of the system. */
export type MessageDecoder = (bytes: Uint8Array) => E.Either<string, unknown>;

/** The part of a system that reads its stored messages. */
export interface StoredMessages {
  readonly name: string;
  readonly decode?: MessageDecoder;
  /** Present if the system's protocol has changed since wire version 2: loads the decoder of that version. */
  readonly wire2?: () => Promise<{ readonly decode: MessageDecoder }>;
}

/** The decoder for the messages in a journal or node trace of this format version. */
export const decoderFor = async (system: StoredMessages, version: number): Promise<MessageDecoder | undefined> =>
  version === 1 && system.wire2 !== undefined ? (await system.wire2()).decode : system.decode;

const stillWorks = '`ironkeel inspect FILE` lists it, and `--export` writes it as JSON Lines';

/** Why today's protocol cannot judge a journal or node trace of this format version; `undefined` if it can. */
export const whyNotJudged = (system: StoredMessages, version: number): string | undefined =>
  version === 1 && system.wire2 !== undefined
    ? `it has format version 1, and the protocol of ${system.name} has changed since, so its steps cannot be checked again. ${stillWorks}. To check it, use the release that wrote it (docs/upgrade.md)`
    : undefined;

/** For a version 1 file that fails today's checks, of a system that does not say whether its protocol has changed. */
export const mayHaveChanged = (system: string): string =>
  `an earlier release wrote this file (format version 1). If the protocol of ${system} has changed since, this result is not valid: check the file with that release. ${stillWorks}`;

/** Why the journals cannot be audited, naming the first such file; `undefined` if they can. */
export const whyNotAudited = (system: StoredMessages, { nodes }: ClusterJournals): string | undefined => {
  for (const { files, version } of nodes) {
    const why = version === undefined ? undefined : whyNotJudged(system, version);
    if (why !== undefined) return `${files[0]} cannot be audited: ${why}`;
  }
  return undefined;
};

/** Audits that refuse journals of an earlier protocol, in which they would report violations that never happened. */
export const refusingEarlier = (system: StoredMessages, audits: Audits): Audits => ({
  system: audits.system,
  open: (journals, options) => {
    const why = whyNotAudited(system, journals);
    return why === undefined ? audits.open(journals, options) : E.left([why]);
  },
});
