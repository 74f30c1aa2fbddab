/** A watch runs its read on its own node. The result is only a hint to ask the leader again. */
import type { Holds } from '../../services/watch/dependencies.js';
import { E } from '../../spec/prelude.js';
import { readDependencies } from '../service/watched-reads.js';
import { decodeOperation } from '../shared/service-operations.js';
import { activeIn } from './logged-code.js';
import type { ServiceRunner } from './service-runner.js';
import { contentsOf, isStore, type Store } from './store.js';

/** The reply to a watched read. Without the active version, any effect may have changed it. */
export const watchedRead = (runner: ServiceRunner, store: Store, operation: Uint8Array): Uint8Array => {
  if (E.isLeft(activeIn(runner.latest, store))) return Buffer.from(`${store.epoch}.${store.link}`);
  return runner.operation({ ...contentsOf(store), limitBytes: null, nowMs: store.clock[0] }, operation).reply;
};

/** A test for the states in which `reply` is still the same; `undefined` if the read has to run after every change. */
export const watchedReadDependencies = (
  runner: ServiceRunner,
  store: Store,
  bytes: Uint8Array,
  reply: Uint8Array,
): Holds | undefined => {
  const active = activeIn(runner.latest, store);
  const operation = decodeOperation(bytes);
  if (E.isLeft(active) || operation.tag !== 'call') return undefined;
  const { request, caller } = operation;
  const { state, version } = contentsOf(store);
  const holds = runner.repeatedRead(active.right, request, () =>
    readDependencies(active.right, state, request, reply, caller),
  );
  return holds && ((app) => isStore(app) && app.version === version && holds(contentsOf(app).state));
};
