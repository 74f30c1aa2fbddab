/** Finds out whether a cluster refuses this program's key. Without it, an admin command would wait for its timeout. */

import { openClientSocket } from '../../client/session-port.js';
import type { KeyNews } from '../../network/encryption/sealing.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { bootstrapCodec } from '../../node/bootstrap/messages.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** `key` is the path of the key file, if the caller knows it. */
interface KeyFlags {
  readonly key?: string | undefined;
}

const retryMs = 200;

/** While a new key is rolled out, some nodes refuse it and others accept it. This is the time for those to answer. */
const acceptanceMs = 1000;

/** How long silent nodes delay a command that has no timeout for this check. */
const silenceMs = 3000;

/** Whether a node refuses the key from `source`, and none accepts it; `undefined` if no socket can be opened there. */
const isRefused = async (config: ClusterConfig, timeoutMs: number, source?: EndPoint): Promise<boolean | undefined> => {
  if (config.keys === undefined) return false;
  let resolve: (refused: boolean) => void = () => undefined;
  const verdict = new Promise<boolean>((settle) => {
    resolve = settle;
  });
  let deadline: NodeJS.Timeout | undefined;
  const onNews = ({ what }: KeyNews): void => {
    if (what !== 'refused') return;
    clearTimeout(deadline);
    deadline = setTimeout(resolve, acceptanceMs, true);
  };
  const options = { ...clientSocketFor(config), keys: { ...config.keys, onNews } };
  const opened = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, options, source);
  if (E.isLeft(opened)) return undefined;
  const socket = opened.right;
  const probe = bootstrapCodec.encode({ tag: 'inquire', question: drawNumber() });
  const probeAll = (): void => {
    for (const { address } of config.nodes) socket.sendAside(address, probe);
  };
  socket.onAside(() => resolve(false));
  deadline = setTimeout(resolve, timeoutMs, false);
  const retry = setInterval(probeAll, retryMs);
  probeAll();
  const refused = await verdict;
  clearInterval(retry);
  clearTimeout(deadline);
  await socket.close();
  return refused;
};

const keyWords = ({ keys }: ClusterConfig, { key }: KeyFlags): string => {
  if (key !== undefined) return `the key in ${key}`;
  return keys?.own === undefined ? 'a program without a key' : 'this key';
};

/** Throws a `UsageError` if the nodes do not accept the key from a client. */
export const assertClientKey = async (config: ClusterConfig, flags: KeyFlags): Promise<void> => {
  if ((await isRefused(config, acceptanceMs)) !== true) return;
  throw new UsageError(
    `The nodes reject ${keyWords(config, flags)}. Pass --key with a secret key whose public key their configuration lists under "keys".`,
  );
};

const refusalOf = async (config: ClusterConfig, flags: KeyFlags, timeoutMs: number): Promise<string | undefined> => {
  for (const source of config.administrators ?? []) {
    const refused = await isRefused(config, timeoutMs, source);
    if (refused === false) return undefined;
    if (refused === true)
      return `the nodes do not accept admin commands from ${keyWords(config, flags)}. Pass --key with a secret key whose public key their configuration lists under "keys.administrators"`;
  }
  return undefined;
};

/**
 * Why the nodes do not accept admin commands from this program's key; `undefined` if none refuses within three seconds.
 * It binds an administrator's address meanwhile, so call it before opening an admin client.
 */
export const administratorRefusal = (config: ClusterConfig): Promise<string | undefined> =>
  refusalOf(config, {}, silenceMs);

/** Throws a `UsageError` if the nodes do not accept the key from the address that admin commands will use. */
export const assertAdministratorKey = async (
  config: ClusterConfig,
  flags: KeyFlags & { readonly timeout: number },
): Promise<void> => {
  const refusal = await refusalOf(config, flags, flags.timeout);
  if (refusal !== undefined) throw new UsageError(`Nothing was changed: ${refusal}.`);
};
