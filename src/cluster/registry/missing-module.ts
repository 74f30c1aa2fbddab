/** Explains why a client cannot offer the requests of an application whose module it lacks. */
import { openClientSocket } from '../../client/session-port.js';
import { bootstrapCodec } from '../../node/bootstrap/messages.js';
import { CodeQuery } from '../../operations/builds/guard/exchange.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';

const answerMsMax = 1000;

const anyNodeAnswers = async (config: ClusterConfig, timeoutMs: number): Promise<boolean> => {
  const opened = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, clientSocketFor(config));
  if (E.isLeft(opened)) return false;
  const socket = opened.right;
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const nodes = config.nodes.map(({ address }) => address);
  const query = new CodeQuery(socket, nodes, 'layout', () => resolve(true));
  socket.onAside((source, bytes) => query.receive(source, bytes));
  const timer = setTimeout(resolve, timeoutMs, false);
  const answers = await promise;
  clearTimeout(timer);
  query.stop();
  await socket.close();
  return answers;
};

/** The error for the operation `name`. It also says if the cluster is down, which would be the user's next obstacle. */
export const missingModuleError = async (
  config: ClusterConfig,
  name: string,
  timeoutMs = answerMsMax,
): Promise<UsageError> => {
  const waitMs = Math.min(timeoutMs, answerMsMax);
  const silence = (await anyNodeAnswers(config, waitMs)) ? '' : ` Also, no node answered within ${waitMs} ms.`;
  return new UsageError(
    `The application's module ${config.application} does not exist on this machine, so "${name}" is unknown. Copy it there, or send the request as text with the operation "request".${silence}`,
  );
};
