/** Queries the bootstrap status of a cluster's nodes, for `status`. It works with every system. */

import { askAll } from '../../client/ask-all.js';
import { openClientSocket } from '../../client/session-port.js';
import { ControlChannel } from '../../node/bootstrap/control-channel.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { bootstrapCodec, type Message } from '../../node/bootstrap/messages.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type ClusterConfig, clientSocketFor } from '../config/cluster-file.js';

/**
 * A node's bootstrap status: its cluster ID (`birth`, 0 if it has none), the indexes of the nodes that it waits for,
 * and whether the protocol has taken over from its host code.
 */
export type Condition = Pick<Message<'condition'>, 'birth' | 'missing' | 'understudy'>;

/** The answers in the order of the configuration; `undefined` for a node that does not answer. `Left`: no socket. */
export const askConditions = async (
  config: ClusterConfig,
  timeoutMs: number,
): Promise<E.Either<string, readonly (Condition | undefined)[]>> => {
  const opened = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, clientSocketFor(config));
  if (E.isLeft(opened)) return opened;
  const question = drawNumber();
  const targets = config.nodes.map(({ address }) => address);
  const answers = await askAll(new ControlChannel(opened.right), bootstrapCodec, {
    targets,
    message: { tag: 'inquire', question },
    answerIn: (m) => (m.tag === 'condition' && m.question === question ? m : undefined),
    timeoutMs,
  });
  await opened.right.close();
  return E.right(targets.map((target) => answers.get(target)));
};

/** The first of `targets` to report that it is a member. `undefined` if none does in time. `Left`: no socket. */
export const firstMemberUp = async (
  config: ClusterConfig,
  targets: readonly EndPoint[],
  timeoutMs: number,
): Promise<E.Either<string, EndPoint | undefined>> => {
  const opened = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, clientSocketFor(config));
  if (E.isLeft(opened)) return opened;
  const question = drawNumber();
  const answers = await askAll(new ControlChannel(opened.right), bootstrapCodec, {
    targets,
    message: { tag: 'inquire', question },
    answerIn: (m) => (m.tag === 'condition' && m.question === question && m.birth !== 0 ? m : undefined),
    goneBy: () => targets,
    timeoutMs,
  });
  await opened.right.close();
  return E.right(targets.find((target) => answers.has(target)));
};
