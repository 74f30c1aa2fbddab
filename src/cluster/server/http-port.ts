/** `serve --http`: checks the flags, and opens the port. */

import type { AccessRules } from '../../http/access.js';
import type { HttpPort } from '../../http/port.js';
import { type GatewayAddress, gatewayAddressOf } from '../../network/ports/address.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { isOrigin } from '../../operations/config/schema.js';
import type { ServedNode } from '../../operations/real-node/serve.js';
import { UsageError } from '../../platform/outcome.js';
import { osProblem, usageErrorOf } from '../../platform/problem.js';
import { isModulePath } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { connectionBudget } from './connection-budget.js';
import {
  checkRequirements,
  type GatewayPortParts,
  gatewayMemory,
  handshakeOf,
  onCutOffChange,
  throttled,
} from './gateway-port.js';
import { listenAddress } from './host-names.js';
import { onReloaded } from './reloaded-config.js';

/** The flags that concern the HTTP port. */
export interface HttpFlags {
  readonly http?: string;
  readonly httpCert?: string;
  readonly httpKey?: string;
  readonly httpCa?: string;
  readonly httpOrigin?: string;
}

const httpAddress = (text: string): GatewayAddress => {
  const address = gatewayAddressOf(text);
  if (address === undefined) throw new UsageError(`--http takes PORT, HOST:PORT or [IPV6]:PORT, not "${text}".`);
  return address;
};

/** Parses `--http-origin`. Throws a `UsageError`. */
export const originsIn = (text: string | undefined): readonly string[] =>
  (text?.split(',') ?? []).map((word) => {
    if (isOrigin(word)) return word;
    throw new UsageError(`--http-origin takes origins such as http://localhost:5173, without a path, not "${word}".`);
  });

/** Throws a `UsageError` if the flags do not fit together. */
export const checkHttpFlags = ({ http, httpCert, httpKey, httpCa, httpOrigin }: HttpFlags): void => {
  if (http !== undefined) httpAddress(http);
  originsIn(httpOrigin);
  checkRequirements([
    ['--http-origin', httpOrigin, '--http', http],
    ['--http-cert', httpCert, '--http', http],
    ['--http-cert', httpCert, '--http-key', httpKey],
    ['--http-key', httpKey, '--http-cert', httpCert],
    ['--http-ca', httpCa, '--http-cert', httpCert],
  ]);
};

const tlsPort = { name: 'HTTP', flag: '--http', advice: 'use an https:// URL', protocols: ['http/1.1'] };

/** Opens the port of `--http`, if that flag is given. Throws a `UsageError` if it cannot. */
export const openHttpPort = async (
  flags: HttpFlags,
  { loaded, descriptors, log, onAnswered }: GatewayPortParts,
): Promise<HttpPort | undefined> => {
  if (flags.http === undefined) return undefined;
  const { config, system } = loaded;
  if (!system.applicationFiles || !isModulePath(config.application ?? ''))
    throw new UsageError(
      '--http requires a service on an engine. Name its module in the cluster configuration, as in "application: ./service.ts".',
    );
  const tls = { cert: flags.httpCert, key: flags.httpKey, ca: flags.httpCa };
  const handshake = await handshakeOf(tlsPort, tls, config, log);
  const address = await listenAddress(httpAddress(flags.http), '--http', log);
  const { HttpPort } = await import('../../http/port.js');
  const connectionsMax = connectionBudget(descriptors).gateway;
  const rulesOf = (current: ClusterConfig): AccessRules => {
    const origins = [...(current.http?.origins ?? []), ...originsIn(flags.httpOrigin)];
    return { ...current, http: { ...current.http, origins } };
  };
  const port = new HttpPort({
    rules: rulesOf(config),
    handshake,
    connectionsMax,
    memory: gatewayMemory(log),
    onAnswered,
  });
  const onError = throttled((reason) => {
    const message = `the HTTP port could not accept a connection: ${reason}`;
    log('warn', 'connectionLimit', { message, connectionsMax });
  });
  await port.listen(address, onError).catch(({ code }: NodeJS.ErrnoException) => {
    const message = `The gateway cannot listen on ${flags.http} (${code}). Choose another address with --http.`;
    throw usageErrorOf(osProblem({ code }, message));
  });
  onReloaded((next) => port.setRules(rulesOf(next)));
  onCutOffChange((isCutOff) => port.setCutOff(isCutOff));
  return port;
};

/** Connects the port to a node that has joined its cluster. Throws a `UsageError` if it cannot. */
export const attachHttpPort = async (port: HttpPort, node: ServedNode): Promise<void> => {
  const { callMsMax } = await import('../../http/calls.js');
  const link = (await node.openLink?.(callMsMax, () => port.figures())) ?? E.left('this system has no HTTP port');
  if (E.isLeft(link)) throw new UsageError(`The gateway cannot start: ${link.left}.`);
  await port.attach(link.right);
};
