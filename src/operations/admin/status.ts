/** Queries the nodes of a system that reports its status in a single message. */
import { askAll } from '../../client/ask-all.js';
import { openClientSocket } from '../../client/session-port.js';
import type { Codec } from '../../network/codec/codec.js';
import { E } from '../../spec/prelude.js';
import { type ClusterConfig, clientSocketFor } from '../config/cluster-file.js';

/** A node's status fields. `belongs: false` means that the node is up, but does not vote until it has rejoined. */
export type StatusFields = Readonly<Record<string, string | number | boolean>> & {
  readonly belongs?: boolean;
  /** The number of voting members as of `configuration`, if the membership can change. */
  readonly members?: number;
  readonly configuration?: number;
};

/** How to build a status request and read its reply. */
export interface StatusWords<M> {
  readonly request: (nonce: number) => M;
  /** The fields of the reply to the request with `nonce`, or `undefined` for any other message. */
  readonly fieldsIn: (message: M, nonce: number) => StatusFields | undefined;
}

/** Returns a function that queries the status of every node in a cluster of `system`. */
export const askStatus =
  <M>(system: string, codec: Codec<M>, words: StatusWords<M>) =>
  async (
    config: ClusterConfig,
    timeoutMs: number,
  ): Promise<E.Either<string, readonly (StatusFields | undefined)[]>> => {
    const targets = config.nodes.map((n) => n.address);
    const opened = await openClientSocket(system, codec, clientSocketFor(config));
    if (E.isLeft(opened)) return opened;
    const nonce = Math.floor(Math.random() * 2 ** 32);
    const message = words.request(nonce);
    const answerIn = (m: M): StatusFields | undefined => words.fieldsIn(m, nonce);
    const answers = await askAll(opened.right, codec, { targets, message, answerIn, timeoutMs });
    await opened.right.close();
    return E.right(targets.map((target) => answers.get(target)));
  };
