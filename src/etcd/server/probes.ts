/** etcd's HTTP endpoints for probes. */
import { STATUS_CODES } from 'node:http';
import { EtcdError } from '../api/errors.js';
import type { Gateway } from '../gateway/gateway.js';
import { alarms, type EtcdState } from '../store/state.js';
import { CallAccount } from '../transport/accounts.js';
import { type Exchange, reply } from '../transport/wire.js';
import { apiVersion } from './cluster.js';

type Current = Gateway | EtcdError;

/** What the probes read of their node. */
export interface Probed {
  readonly gateway: Current;
  readonly isVoter: boolean;
}

type Probe = (node: Probed, query: URLSearchParams) => Promise<readonly [status: number, body: object | string]>;

/** Reads as a client would. A node is ready if a linearizable read succeeds. */
export const tryRead = (gateway: Current, kind: 'local' | 'linearizable'): Promise<EtcdState | EtcdError> =>
  new Promise((resolve) => (gateway instanceof EtcdError ? resolve(gateway) : gateway.replica[kind](resolve)));

const health: Probe = async ({ gateway }, query) => {
  const state = await tryRead(gateway, query.get('serializable') === 'true' ? 'local' : 'linearizable');
  if (state instanceof EtcdError) return [503, { health: 'false', reason: state.details }];
  if (state.alarm === alarms.none || query.getAll('exclude').includes('NOSPACE'))
    return [200, { health: 'true', reason: '' }];
  return [503, { health: 'false', reason: 'ALARM NOSPACE' }];
};

/** Resolves to the reason for a failure, or to `undefined`. */
type Check = (node: Probed) => Promise<string | undefined>;
type Checks = Readonly<Record<string, Check>>;

const reads =
  (kind: 'local' | 'linearizable'): Check =>
  async ({ gateway }) => {
    const state = await tryRead(gateway, kind);
    return state instanceof EtcdError ? state.details : undefined;
  };

/** Passes as long as the process answers. */
const runs: Check = async () => undefined;

const registries: Readonly<Record<string, Checks>> = {
  // A node serves no reads while it catches up, and a supervisor must not restart it for that.
  '/livez': { serializable_read: runs },
  '/readyz': {
    // There is no CORRUPT alarm: a node that finds its data damaged stops, or copies it from its peers.
    data_corruption: runs,
    serializable_read: reads('local'),
    linearizable_read: reads('linearizable'),
    non_learner: async ({ isVoter }) => (isVoter ? undefined : 'not supported for learner'),
  },
};

const run = async (checks: readonly [string, Check][], node: Probed, query: URLSearchParams): ReturnType<Probe> => {
  const failures = await Promise.all(checks.map(([, check]) => check(node)));
  const lines = checks.map(([name], i) => (failures[i] ? `[-]${name} failed: ${failures[i]}\n` : `[+]${name} ok\n`));
  if (failures.some((failure) => failure !== undefined)) return [503, lines.join('')];
  return [200, `${query.has('verbose') ? lines.join('') : ''}ok\n`];
};

const probes = new Map<string, Probe>([
  ['/version', async () => [200, apiVersion]],
  ['/health', health],
]);
for (const [root, registry] of Object.entries(registries)) {
  const checks = Object.entries(registry);
  probes.set(root, (node, query) => {
    const chosen = checks.filter(([name]) => !query.getAll('exclude').includes(name));
    return run(chosen, node, query);
  });
  for (const [name, check] of checks) probes.set(`${root}/${name}`, (node, query) => run([[name, check]], node, query));
}

/** Answers a probe. Returns false if `path` is none. */
export const serveProbe = (exchange: Exchange, path: string, query: URLSearchParams, node: Probed): boolean => {
  const probe = probes.get(path);
  if (probe === undefined) return false;
  if (exchange.method !== 'GET' && exchange.method !== 'HEAD') {
    reply(exchange, 405, { error: 'use GET', message: STATUS_CODES[405] });
    return true;
  }
  const account = new CallAccount(exchange.connection);
  exchange.onClose = () => account.close();
  void probe(node, query).then(([status, body]) => reply(exchange, status, body));
  return true;
};
