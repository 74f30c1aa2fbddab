/** The abstraction function of WormLog's host, and its inverse. The only file that knows both host and protocol. */
import { type Component, type EndPoint, table } from '../../src/refinement/index.js';
import { LogHost } from './host.js';
import type { Node } from './protocol.js';
import type { Configuration } from './shared.js';

export { health } from './health.js';

export const createHost = (constants: Configuration, me: EndPoint): LogHost => new LogHost(constants, me);

export const components: readonly Component<LogHost, Node>[] = [
  ...(['nonce', 'nextRequest', 'nextCall', 'sequencer'] as const).map(
    (name): Component<LogHost, Node> => ({ kind: 'whole', name, host: (h) => h[name], protocol: (s) => s[name] }),
  ),
  ...(['tasks', 'calls'] as const).map((name) =>
    table<LogHost, Node, number, unknown>(
      name,
      (h) => h[name],
      (s) => s[name],
    ),
  ),
];

export const restore = (host: LogHost, { nonce, nextRequest, nextCall, sequencer, tasks, calls }: Node): void => {
  Object.assign(host, { nonce, nextRequest, nextCall, sequencer });
  for (const [key, task] of tasks) host.tasks.set(key, task);
  for (const [id, key] of calls) host.calls.set(id, key);
};
