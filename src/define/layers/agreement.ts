/** Whether a library's configuration is that of its cluster. With fewer servers in it, it would count wrong quorums. */

import { askAll } from '../../client/ask-all.js';
import { openClientSocket } from '../../client/session-port.js';
import { digestOfSettings } from '../../node/bootstrap/constants.js';
import { ControlChannel } from '../../node/bootstrap/control-channel.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { bootstrapCodec, type Term } from '../../node/bootstrap/messages.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';

/** How long one attempt waits for the first reply. */
const attemptMs = 500;

/** Whether the first node to reply has the cluster-wide settings `terms`; `undefined` if none replies in time. */
export const clusterAgrees = async (
  wireName: string,
  config: ClusterConfig,
  terms: readonly Term[],
): Promise<E.Either<string, boolean | undefined>> => {
  const opened = await openClientSocket(wireName, bootstrapCodec, clientSocketFor(config));
  if (E.isLeft(opened)) return opened;
  const question = drawNumber();
  const targets = config.nodes.map(({ address }) => address);
  const answers = await askAll(new ControlChannel(opened.right), bootstrapCodec, {
    targets,
    message: { tag: 'inquire', question },
    answerIn: (m) => (m.tag === 'condition' && m.question === question && m.birth !== 0 ? m.terms : undefined),
    goneBy: () => targets,
    timeoutMs: attemptMs,
  });
  await opened.right.close();
  const [digest] = answers.values();
  return E.right(digest && equalBytes(digest, digestOfSettings(terms)));
};
