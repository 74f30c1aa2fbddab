/** The abstraction function of WormTX's host, and its inverse. The only file that knows both host and protocol. */
import { type Component, type EndPoint, table } from '../../src/refinement/index.js';
import { TxHost } from './host.js';
import type { Node } from './protocol.js';
import type { Configuration } from './shared.js';

const values = ['nextCall', 'lows', 'top', 'floor', 'allocated', 'trimmed', 'tickAtMs'] as const;
const tables = ['txs', 'balances', 'locks', 'calls'] as const;

export const createHost = (constants: Configuration, me: EndPoint): TxHost => new TxHost(constants, me);

export const components: readonly Component<TxHost, Node>[] = [
  ...values.map(
    (name): Component<TxHost, Node> => ({ kind: 'whole', name, host: (h) => h[name], protocol: (s) => s[name] }),
  ),
  ...tables.map((name) =>
    table<TxHost, Node, number | string, unknown>(
      name,
      (h) => h[name],
      (s) => s[name] as never,
    ),
  ),
];

export const restore = (host: TxHost, state: Node): void => {
  for (const name of values) Object.assign(host, { [name]: state[name] });
  for (const name of tables)
    for (const [key, value] of state[name]) (host[name] as Map<unknown, unknown>).set(key, value);
  for (const [tx, { commit }] of state.txs) if (commit === null) host.undecided.add(tx);
};
