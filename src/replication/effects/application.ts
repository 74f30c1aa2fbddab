/**
 * A user's service as an engine's application. From protocol version 10 on, its state is a store, and the replicas only
 * apply effects. An earlier state is executed as its log expects, until the switch converts it.
 */

import type { ConfiguredBuild } from '../../operations/builds/service-code.js';
import { asReloaded } from '../../protocol/purity/reloaded.js';
import type { NodeBuild, ServicePorts, StartedService } from '../../refinement/service-control.js';
import type { AnyService } from '../../services/api.js';
import { type Definition, definitionOf } from '../../services/definition.js';
import { type Layout, requestLayout } from '../../services/layout.js';
import type { ActiveService } from '../../services/link.js';
import { requestNameIn } from '../../services/logged-request.js';
import { textOf } from '../../services/machine.js';
import { E } from '../../spec/prelude.js';
import type { NamedRequest } from '../key-limits.js';
import { type ReexecutedService, reexecutedService } from '../service/application.js';
import { isEdited } from '../service/edits.js';
import { screenRequests } from '../service/request-screen.js';
import { isManaged, managed } from '../service/state.js';
import type { AnyApplication, Expiry, QuotaAccess } from '../shared/application.js';
import type { ServiceMessage } from '../shared/messages.js';
import { decodeOperation } from '../shared/service-operations.js';
import { Evaluator } from './evaluator.js';
import { noEvents } from './event-log.js';
import { activeIn } from './logged-code.js';
import type { ReplicaView, ServiceHooks } from './replica-view.js';
import { ServiceRunner } from './service-runner.js';
import { SharedContents } from './shared-contents.js';
import { contentsOf, isStore, type Store } from './store.js';
import { firstStore, storeOver, unknownCode } from './store-hooks.js';
import { watchedRead, watchedReadDependencies } from './watched-read.js';

/** The store that continues `app`, a state of an earlier protocol version. */
const converted = (app: unknown, firstVersion: number): Store => {
  const before = managed(app, firstVersion);
  const { version, state, timers, usedBytes, limitBytes, earlier = '[]', history = null } = before;
  const contents = { version, state: asReloaded(state), timers, usedBytes };
  if (!isManaged(app)) return firstStore({ ...contents, code: null }, limitBytes, history);
  const code = { ...unknownCode, isEdited: isEdited(app), signatures: earlier };
  // This state may come from a backup, and the cluster that made it may have emitted events since.
  return firstStore({ ...contents, code, events: { ...noEvents, mustJump: true } }, limitBytes, history);
};

const restored = (store: Store): Store => ({
  ...store,
  staged: [],
  history: null,
  events: { ...(store.events ?? noEvents), mustJump: true },
});

/** Reading events counts as no read, because a read-only key must not see what every caller has done. */
const namedIn = (latest: Definition, store: Store, bytes: Uint8Array): NamedRequest => {
  const operation = decodeOperation(bytes);
  if (operation.tag !== 'call') {
    const all = [...(store.events?.consumers.keys() ?? [])];
    const consumers = 'name' in operation ? all.filter((name) => name === operation.name) : all;
    return { name: operation.tag, isRead: false, consumers };
  }
  const name = requestNameIn(textOf(operation.request));
  const active = activeIn(latest, store);
  // The cluster may switch to the latest version between this test and the execution.
  const declared = [...(E.isRight(active) ? [active.right] : []), latest].flatMap(
    (one) => one.requests.get(name) ?? [],
  );
  return { name, isRead: E.isRight(active) && declared.length > 0 && declared.every(({ isRead }) => isRead) };
};

/** Ticks fire nothing. They carry the time, and let idle IronRSM followers notice that the leader is gone. */
const expiryOver = (earlier: Expiry<unknown>, needsTicks: boolean): Expiry<unknown> => ({
  ...earlier,
  isPending: (app) => needsTicks || (isStore(app) ? app.timers.queue.size > 0 : earlier.isPending(app)),
});

const quotaOver = (earlier: QuotaAccess<unknown>): QuotaAccess<unknown> => ({
  isSupported: (app) => isStore(app) || isManaged(app),
  marksRefusals: true,
  of: (app) => {
    if (!isStore(app)) return earlier.of(app);
    return app.limitBytes === null ? undefined : { limitBytes: app.limitBytes, usedBytes: app.usedBytes };
  },
  set: (app, limitBytes) => (isStore(app) ? { ...app, limitBytes } : earlier.set(app, limitBytes)),
});

type Figures = ReturnType<NonNullable<AnyApplication['healthFigures']>>;

const figuresOf = ({ version, timers }: Pick<Store, 'version' | 'timers'>): Figures => ({
  service_version: [version, 'The active version of the service'],
  service_timers: [timers.queue.size, 'Pending timers of the service'],
  service_failed_timers: [timers.failed?.size ?? 0, 'Pending timers whose last attempt failed'],
});

/** Code that lacks the active version is a client of an older one, whose calls the leader still reads. */
const activeServiceIn = (latest: Definition, store: Store): ActiveService => {
  const active = activeIn(latest, store);
  return { service: E.isRight(active) ? active.right : latest, latest, logged: store.code };
};

/** The host, the judge and the evaluator of a process have an application each, but load the service only once. */
const sharedByService = new WeakMap<Definition, SharedContents>();

/** Every client asks for the layout several times a second. */
const layouts = new WeakMap<Definition, Layout>();

/** The code that `ironkeel dev` has put in the place of the configured one. */
const replacements = new WeakMap<Definition, ServiceRunner>();

const startService = (
  earlier: ReexecutedService,
  runner: ServiceRunner,
  shared: SharedContents,
  given: ServicePorts<ServiceMessage>,
  replica: () => ReplicaView,
  onReplaced?: (runner: ServiceRunner) => void,
): StartedService<ServiceMessage> => {
  let replaced: NodeBuild | undefined;
  const ports: typeof given = Object.create(given, { build: { get: () => replaced ?? given.build } });
  const evaluator = new Evaluator(ports, replica, runner, shared);
  const screen = screenRequests(earlier.serviceCode(), ports, replica);
  return {
    get status() {
      return evaluator.status ?? screen.status();
    },
    get isStarting() {
      return evaluator.isStarting;
    },
    arrived: (message, source) => evaluator.arrived(message, source) && screen.admits(message),
    receive: (source, bytes) => evaluator.receive(source, bytes),
    replaceCode: (api, id) => {
      const { app } = replica();
      const latest = definitionOf(api as AnyService);
      const build = { id, sinceMs: Math.max(Date.now(), ports.build.sinceMs + 1) };
      const next = new ServiceRunner(latest, build, ports.limiter, ports.timers.nowMs);
      if (!isStore(app) || latest.name !== runner.latest.name || next.objection(contentsOf(app)) !== undefined)
        return false;
      replaced = build;
      onReplaced?.(next);
      evaluator.continueWith(next);
      return true;
    },
    stop: () => evaluator.stop(),
  };
};

/** `configured` says where the code came from, if a node has loaded it from a file. */
export const serviceApplication = (api: AnyService, configured?: ConfiguredBuild): ReexecutedService & ServiceHooks => {
  const earlier = reexecutedService(api, configured);
  const { latest, id } = earlier.serviceCode().configured;
  const shared = sharedByService.getOrInsertComputed(latest, () => new SharedContents());
  let started: ServiceRunner | undefined;
  const current = (): Definition => replacements.get(latest)?.latest ?? latest;
  const runner = (): ServiceRunner =>
    replacements.get(latest) ??
    started ??
    new ServiceRunner(latest, { id, sinceMs: 0 }, earlier.serviceCode().deployment.limiter, () => 0);
  return {
    ...earlier,
    ...storeOver(earlier, shared, (app) => converted(app, earlier.version)),
    // A node learns both from its data directory, after it has loaded the application.
    get version() {
      return earlier.version;
    },
    get initial() {
      return earlier.initial;
    },
    expiry: expiryOver(earlier.expiry, configured?.needsTicks === true),
    quota: quotaOver(earlier.quota),
    restoredService: (app) => (isStore(app) ? E.right(restored(app)) : earlier.restoredService(app)),
    activeVersion: (app) => (isStore(app) ? app.version : earlier.activeVersion(app)),
    healthFigures: (app) => figuresOf(isStore(app) ? app : managed(app, earlier.version)),
    requestIn: (app, operation) =>
      isStore(app) ? namedIn(current(), app, operation) : earlier.requestIn(app, operation),
    limitedRead: (app, operation, read) =>
      isStore(app) ? watchedRead(runner(), app, operation) : earlier.limitedRead(app, operation, read),
    dependenciesOf: (app, operation, reply) =>
      isStore(app)
        ? watchedReadDependencies(runner(), app, operation, reply)
        : earlier.dependenciesOf(app, operation, reply),
    problemIn: (app) => (isStore(app) ? runner().objection(contentsOf(app)) : earlier.problemIn(app)),
    loggedCodeIn: (app) => {
      const { sinceMs = 0, layout = {} } = (isStore(app) && app.code) || {};
      // The logged positions come last, because this node's code may turn out to read them differently.
      const own = layouts.getOrInsertComputed(current(), (service) => requestLayout(service, undefined));
      return isStore(app) && app.code === null ? undefined : { sinceMs, layout: { ...own, ...layout } };
    },
    activeService: (app) =>
      isStore(app) && earlier.serviceCode().configured.missing === undefined
        ? activeServiceIn(current(), app)
        : undefined,
    startService: (ports, replica, own) => {
      if (own !== undefined) return startService(earlier, own, shared, ports, replica);
      started = new ServiceRunner(latest, ports.build, ports.limiter, ports.timers.nowMs);
      return startService(earlier, started, shared, ports, replica, (next) => replacements.set(latest, next));
    },
  };
};
