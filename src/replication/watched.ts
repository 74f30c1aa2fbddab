/** Gives watches access to a replica's application state. */

import { Budget } from '../key-value/budget.js';
import type { RespStoreParts } from '../operations/real-node/serve.js';
import type { Watched } from '../services/watch/watch-server.js';
import type { ServiceRoles } from './host/service-host.js';
import { permitsOperation } from './key-limits.js';
import type { ServiceTypes } from './refinement/types.js';
import type { TracksReads } from './service/watched-reads.js';
import type { AnyApplication } from './shared/application.js';
import { applicationTime } from './shared/messages.js';
import { attributed } from './shared/service-operations.js';

const watchedOf = (application: AnyApplication, state: unknown, timeMs: number): Watched => ({
  state,
  read: (request) => {
    const read = (): Uint8Array => application.apply(state, request, timeMs, new Budget()).reply;
    return (application as Partial<TracksReads>).limitedRead?.(state, request, read) ?? read();
  },
  permits: (request, limit) => permitsOperation(application, state, request, limit),
  attributed: (request, sender) => ('api' in application ? attributed(request, sender) : request),
  dependenciesOf: (request, reply) => (application as Partial<TracksReads>).dependenciesOf?.(state, request, reply),
});

/** The application in a protocol state. */
export const watchedIn = ({ constants, executor }: ServiceTypes['state']): Watched =>
  watchedOf(constants.configuration.app, executor.machine.app, applicationTime(executor.machine));

/** The application of a running node. It uses the protocol's state, or the host's if there is none (`--check off`). */
export const watchedOn = ({
  state,
  constants,
  host,
}: RespStoreParts<ServiceTypes & { readonly host: ServiceRoles }>): Watched => {
  const judged = state?.();
  return judged === undefined
    ? watchedOf(constants.app, host.executor.app, host.executor.applicationTime)
    : watchedIn(judged);
};
