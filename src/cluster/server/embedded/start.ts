/** Runs the node of `ironkeel serve` without taking over the process. */

import { exitCodes } from '../../../platform/outcome.js';
import { containDetachedErrors } from '../../../protocol/purity/detached-errors.js';
import { NodeEvents } from '../../../tools/status/events.js';
import { serviceOf } from '../../registry/operations.js';
import type { ServeFlags } from '../flags.js';
import { logWriter } from '../log.js';
import type { NodeOwner } from '../node-server.js';
import { prepareNode } from '../prepare.js';
import type { EmbeddedOptions, Starter } from './embedded-node.js';
import { Leadership } from './leadership.js';

const optionTypes: Readonly<Record<keyof EmbeddedOptions, string>> = {
  node: 'string',
  dataDir: 'string',
  inMemory: 'boolean',
  forget: 'boolean',
  join: 'boolean',
  autoJoin: 'boolean',
  acceptCopy: 'boolean',
  acceptUnlocked: 'boolean',
  acceptReadableKey: 'boolean',
  keyFile: 'string',
  trustNetwork: 'boolean',
  holdVersion: 'number',
  acceptChangedCode: 'boolean',
  acceptUnsafeNetwork: 'boolean',
  switchWithMajority: 'boolean',
  repair: 'boolean',
  monitor: 'string',
  maxMemory: 'number',
  metrics: 'number or string',
  traceDir: 'string',
  onEvent: 'function',
};

const flagsOf = (config: string, options: EmbeddedOptions): ServeFlags => {
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(optionTypes, name))
      throw new TypeError(`There is no option "${name}": use { ${Object.keys(optionTypes).join(', ')} }.`);
    const type = optionTypes[name as keyof EmbeddedOptions];
    if (value !== undefined && !type.includes(typeof value))
      throw new TypeError(`The option "${name}" must be a ${type}.`);
    if (type === 'number' && value !== undefined && !(Number.isSafeInteger(value) && value >= 1))
      throw new TypeError(`The option "${name}" must be a whole number from 1, not ${value}.`);
  }
  const { keyFile, metrics, onEvent: _, traceDir = '.', ...same } = options;
  return {
    ...same,
    ...(keyFile !== undefined && { key: keyFile }),
    ...(metrics !== undefined && { metrics: String(metrics) }),
    config,
    traceDir,
    check: 'inline',
    onViolation: 'understudy',
    logLevel: 'warn',
  };
};

/** The node's advice names flags, such as `--data-dir` for `dataDir`. A command at its end keeps its flags. */
const reworded = (message: string): string =>
  message.replace(/ironkeel init .*|--([a-z-]+)/g, (flag, name = '') => {
    const option =
      name === 'key' ? 'keyFile' : name.replace(/-(.)/g, (_: string, letter: string) => letter.toUpperCase());
    return Object.hasOwn(optionTypes, option) ? `{ ${option} }` : flag;
  });

const errorOf = (cause: unknown): Error =>
  new Error(reworded(cause instanceof Error ? cause.message : String(cause)), { cause });

const deferred = <A>(): { readonly promise: Promise<A>; readonly resolve: (value: A) => void } => {
  let resolve: (value: A) => void = () => undefined;
  const promise = new Promise<A>((given) => {
    resolve = given;
  });
  return { promise, resolve };
};

/** Modules load one at a time, because the purity checks pair the functions that are defined during a load. */
let loading: Promise<unknown> = Promise.resolve();

/** The work of `serve`. */
export const start: Starter['start'] = async (path, options) => {
  const { node: id, onEvent = logWriter(id, 'warn', (line) => process.stderr.write(line)) } = options;
  const flags = flagsOf(path, options);
  containDetachedErrors();
  const preparing = loading.then(async () => {
    const { loaded, run } = await prepareNode(flags);
    return { run, refusesEmptyRequests: loaded.config.application === 'kv' || (await serviceOf(loaded)) !== undefined };
  });
  loading = preparing.catch(() => undefined);
  const { run, refusesEmptyRequests } = await preparing.catch((error: unknown) => Promise.reject(errorOf(error)));
  const events = new NodeEvents();
  let lastError = `The node "${id}" failed.`;
  events.subscribe((event) => {
    if (event.level === 'error' && 'message' in event.fields) lastError = String(event.fields.message);
    // The caller's code must not run, or throw, in the middle of a step.
    queueMicrotask(() => onEvent(event));
  });
  const leadership = new Leadership();
  const [started, entered] = [deferred<(why: string) => void>(), deferred<void>()];
  const owner: NodeOwner = {
    events,
    onStarted: ({ drain }) => started.resolve(drain),
    onReady: (node, { address }) => {
      leadership.start(node, address, refusesEmptyRequests);
      entered.resolve();
    },
    onStopped: () => leadership.stop(),
  };
  const stopped = run(owner).then(
    (code) => (code === exitCodes.ok ? undefined : new Error(reworded(lastError))),
    errorOf,
  );
  const tooEarly = stopped.then((error) =>
    Promise.reject(error ?? new Error(`The node "${id}" stopped before it joined its cluster.`)),
  );
  const drain = await Promise.race([started.promise, tooEarly]);
  const ready = Promise.race([entered.promise, tooEarly]);
  // An unhandled rejection would end a program that does not wait for `ready`.
  ready.catch(() => undefined);
  let closing: Promise<void> | undefined;
  return {
    ready,
    stopped,
    get isLeader() {
      return leadership.isLeader;
    },
    onLeader: (listener) => leadership.subscribe(listener),
    close: async () => {
      closing ??= leadership.stop().then(() => drain('close'));
      await closing;
      await stopped;
    },
  };
};
