/** The parts of a system that every engine shares. */

import { handOversOption } from '../checks/simulator/system-options.js';
import type { SystemParts } from '../define/define-system.js';
import { applications, etcdApplication, isBuiltIn } from './applications.js';
import type { ServiceRoles } from './host/service-host.js';
import { messagePermits } from './key-limits.js';
import type { EngineTypes, ServiceTypes } from './refinement/types.js';
import { replyAdmission } from './reply-admission.js';
import { requestResequencer } from './request-order.js';
import { type AnyApplication, effectsIn } from './shared/application.js';
import { kv } from './shared/applications/kv.js';
import { ballotSpan, configurationOf, serviceWireName } from './shared/messages.js';
import { said } from './shared/scenario-requests.js';
import { watchedOn } from './watched.js';

type SharedPart =
  | 'wireName'
  | 'applications'
  | 'applicationFiles'
  | 'administrators'
  | 'joins'
  | 'status'
  | 'gateway'
  | 'members'
  | 'simulationOptions'
  | 'said';

/** What `serviceParts` returns. */
export type ServiceParts<T extends EngineTypes> = Required<Pick<SystemParts<T>, SharedPart>> &
  Pick<SystemParts<T>, 'changesAdministrators' | 'userCode'>;

/** Describes an engine to `serviceParts`. */
export interface EngineParts<H> {
  /** Why the replica has not caught up since it started. Its gateway answers LOADING until this is `undefined`. */
  readonly loading?: (host: H) => string | undefined;
  /**
   * Whether the engine offers `application: etcd`. A failover must then never shorten a TTL, and a read must see every
   * batch that any replica has executed.
   */
  readonly hasEtcd?: boolean;
}

/** Where the log holds effects, no replica computes anything, so its WAL needs no digests of the results. */
const computedPart = (application: AnyApplication, app: unknown): unknown =>
  effectsIn(application, app) === undefined ? app : null;

/** Spread the result into an engine's `defineSystem`. */
export const serviceParts = <T extends EngineTypes & { readonly host: ServiceRoles }>({
  loading = () => undefined,
  hasEtcd = false,
}: EngineParts<T['host']> = {}): ServiceParts<T> => {
  const parts: ServiceParts<ServiceTypes & { readonly host: T['host'] }> = {
    wireName: serviceWireName,
    applications: [...Object.keys(applications), ...(hasEtcd ? [etcdApplication] : [])],
    applicationFiles: true,
    administrators: 'own',
    changesAdministrators: true,
    joins: true,
    userCode: {
      machineOf: ({ app }) => (isBuiltIn(app) ? undefined : app),
      stateOf: ({ constants, executor }) => computedPart(constants.configuration.app, executor.machine.app),
      stateOfHost: ({ executor }) => computedPart(executor.application, executor.app),
    },
    status: {
      request: (nonce) => ({ tag: 'statusRequest', nonce }) as const,
      fieldsIn: (message, nonce) => {
        if (message.tag !== 'status' || message.nonce !== nonce) return undefined;
        const { view, leading, opsComplete, truncationPoint, sessions, members, belongs } = message;
        const configuration = configurationOf(view);
        const shown = `${view.seqno % ballotSpan}.${view.proposer}`;
        const executed = { opsComplete, truncationPoint, sessions };
        return { view: shown, leading, ...executed, configuration, members: members.length, belongs };
      },
    },
    gateway: {
      open: async (node) => (await import('./client/resp-store.js')).rsmRespStore<T['host']>(node, loading),
      ...(hasEtcd && {
        service: async (node) => (await import('./client/local-service.js')).openLocalService<T['host']>(node),
      }),
      link: async (node) => (await import('./client/service-link.js')).openServiceLink<T['host']>(node),
      watched: watchedOn,
      permits: (node) =>
        messagePermits(node.config.application, (request, limit) => watchedOn(node).permits?.(request, limit) === true),
      admission: ({ config, host: { executor }, state }, queueBytes) => {
        if (config.application !== kv.name) return undefined;
        return replyAdmission(() => {
          const { app, sessions } = state?.()?.executor.machine ?? executor;
          return { app, replyBytes: sessions.replyBytes };
        }, queueBytes);
      },
      resequencer: ({ host, state }) =>
        requestResequencer((id) => (state?.()?.executor.machine ?? host.executor).sessions.live.get(id)),
      problem: ({ application }) =>
        application === kv.name
          ? undefined
          : `the application ${application} has no Redis gateway: --resp requires the application kv`,
    },
    members: async () => (await import('./client/admin-client.js')).serviceMembershipAdmin,
    simulationOptions: {
      changes: { type: 'boolean', description: 'add, remove and replace members throughout; by default in some runs' },
      builds: { type: 'boolean', description: 'deploy and roll back builds of a service; by default in some runs' },
      upgrades: { type: 'boolean', description: 'start a service under the protocol versions before effects' },
      handOvers: handOversOption,
    },
    said,
  };
  // These parts send only the service's messages, and ignore the engine's.
  return parts as unknown as ServiceParts<T>;
};
