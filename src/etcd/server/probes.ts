/** etcd's HTTP endpoints for probes. */
import { STATUS_CODES } from 'node:http';
import { EtcdError } from '../api/errors.js';
import type { Gateway } from '../gateway/gateway.js';
import { alarms, type EtcdState } from '../store/state.js';
import { CallAccount } from '../transport/accounts.js';
import { type Exchange, reply } from '../transport/wire.js';
import { apiVersion } from './cluster.js';

type Current = Gateway | EtcdError;
type Probe = (gateway: Current, query: URLSearchParams) => Promise<readonly [status: number, body: object | string]>;

/** Reads as a client would. A node is ready if a linearizable read succeeds. */
export const tryRead = (gateway: Current, kind: 'local' | 'linearizable'): Promise<EtcdState | EtcdError> =>
  new Promise((resolve) => (gateway instanceof EtcdError ? resolve(gateway) : gateway.replica[kind](resolve)));

const health: Probe = async (gateway, query) => {
  const state = await tryRead(gateway, query.get('serializable') === 'true' ? 'local' : 'linearizable');
  if (state instanceof EtcdError) return [503, { health: 'false', reason: state.details }];
  if (state.alarm === alarms.none || query.getAll('exclude').includes('NOSPACE'))
    return [200, { health: 'true', reason: '' }];
  return [503, { health: 'false', reason: 'ALARM NOSPACE' }];
};

const readChecks = { serializable_read: 'local', linearizable_read: 'linearizable' } as const;

const checks =
  (...names: readonly (keyof typeof readChecks)[]): Probe =>
  async (gateway, query) => {
    const chosen = names.filter((name) => !query.getAll('exclude').includes(name));
    const results = await Promise.all(chosen.map((name) => tryRead(gateway, readChecks[name])));
    const lines = results.map((result, i) =>
      result instanceof EtcdError ? `[-]${chosen[i]} failed: ${result.details}\n` : `[+]${chosen[i]} ok\n`,
    );
    if (results.some((result) => result instanceof EtcdError)) return [503, lines.join('')];
    return [200, `${query.has('verbose') ? lines.join('') : ''}ok\n`];
  };

const probeOf = (path: string): Probe | undefined => {
  switch (path) {
    case '/version':
      return async () => [200, apiVersion];
    case '/health':
      return health;
    case '/livez':
      // A node serves no reads while it catches up, and a supervisor must not restart it for that.
      return checks();
    case '/readyz':
      return checks('serializable_read', 'linearizable_read');
    case '/readyz/serializable_read':
      return checks('serializable_read');
    case '/readyz/linearizable_read':
      return checks('linearizable_read');
    default:
      return undefined;
  }
};

/** Answers a probe. Returns false if `path` is none. */
export const serveProbe = (exchange: Exchange, path: string, query: URLSearchParams, gateway: Current): boolean => {
  const probe = probeOf(path);
  if (probe === undefined) return false;
  if (exchange.method !== 'GET' && exchange.method !== 'HEAD') {
    reply(exchange, 405, { error: 'use GET', message: STATUS_CODES[405] });
    return true;
  }
  const account = new CallAccount(exchange.connection);
  exchange.onClose = () => account.close();
  void probe(gateway, query).then(([status, body]) => reply(exchange, status, body));
  return true;
};
