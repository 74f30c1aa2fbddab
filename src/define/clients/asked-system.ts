/** Sends single requests to a system without sessions, using the system's `clients` part. */

import type { Result } from '../../checks/linearizability/index.js';
import type { ClientParts } from '../../checks/simulator/users/service.js';
import type { Codec } from '../../network/codec/codec.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import { E } from '../../spec/prelude.js';
import { askForms, isAsk, type KnownAsks } from './ask-words.js';

export type { ClientParts };

/** The result of a request, or the reason why it failed. */
export type AskResult = E.Either<{ readonly message: string }, Result>;

type ConstantsOf<C> = (cluster: ClusterConfig) => E.Either<readonly string[], C>;

/** `parts` with a node that is up first. A pinned request that went to a stopped node could only time out. */
export const liveFirst = async <M>(
  config: ClusterConfig,
  parts: ClientParts<M>,
  timeoutMs = 1000,
): Promise<ClientParts<M>> => {
  if (parts.isPinned === undefined || parts.targets.length === 1) return parts;
  const up = await (await import('../../operations/admin/ask-conditions.js')).firstMemberUp(
    config,
    parts.targets,
    timeoutMs,
  );
  // Without a socket, the client itself fails to open, and reports why.
  if (E.isLeft(up) || up.right === undefined) return parts;
  return { ...parts, targets: [...new Set([up.right, ...parts.targets])] };
};

/**
 * Returns a function that sends one request to a cluster of `system`. That function returns `Left` if the configuration
 * or the request is invalid, or if no socket can be opened.
 */
export const askOnceOf =
  <C, M>(
    system: string,
    { codec, constants }: { readonly codec: Codec<M>; readonly constants: ConstantsOf<C> },
    asks: KnownAsks,
    clients: (constants: C) => ClientParts<M>,
  ) =>
  async (config: ClusterConfig, operation: string, timeoutMs: number): Promise<E.Either<string, AskResult>> => {
    const known = constants(config);
    if (E.isLeft(known)) return E.left(known.left.join('; '));
    const parts = clients(known.right);
    if (!isAsk(asks, operation)) {
      const forms = Object.entries(askForms(asks)).map(([name, args]) => [name, ...args].join(' '));
      return E.left(`${system} has no request "${operation}": use one of ${forms.join(', ')}`);
    }
    try {
      codec.encode(parts.request(operation, 0));
    } catch (error) {
      return E.left(`The arguments are not valid for ${system}: ${error instanceof Error ? error.message : error}`);
    }
    const { AskingClient } = await import('../../client/asking-client.js');
    const words = await liveFirst(config, parts, timeoutMs / 4);
    const opened = await AskingClient.open(config.wireName ?? system, codec, words, clientSocketFor(config));
    if (E.isLeft(opened)) return opened;
    const told = await opened.right.ask(operation, timeoutMs);
    await opened.right.close();
    return E.right(told);
  };
