/** Connects the HTTP port to the service that the replica in its process runs. */
import { clientSocketFor } from '../../operations/config/cluster-file.js';
import type { RespStoreParts } from '../../operations/real-node/serve.js';
import type { ServiceLink } from '../../services/link.js';
import { E } from '../../spec/prelude.js';
import type { ServiceHooks } from '../effects/replica-view.js';
import type { ServiceRoles } from '../host/service-host.js';
import type { ServiceTypes } from '../refinement/types.js';
import { openLocalService } from './local-service.js';
import { openWatchPort } from './watch-port.js';

/** Returns `Left` with the reason on failure. */
export const openServiceLink = async <H extends ServiceRoles>(
  parts: RespStoreParts<ServiceTypes & { readonly host: H }>,
): Promise<E.Either<string, ServiceLink>> => {
  const { config, constants } = parts;
  const { activeService } = constants.app as Partial<ServiceHooks>;
  if (activeService === undefined) return E.left('the application is not a service');
  const local = await openLocalService<H>(parts);
  if (E.isLeft(local)) return local;
  const replicas = [...constants.replicas, ...(constants.joined ?? [])];
  const watching = await openWatchPort({ ...clientSocketFor(config), replicas });
  if (E.isLeft(watching)) {
    await local.right.close();
    return watching;
  }
  return E.right({
    active: () => activeService(local.right.state()),
    request: local.right.request,
    watch: (subscription) => watching.right.watches.add(subscription),
    close: async () => void (await Promise.all([local.right.close(), watching.right.close()])),
  });
};
