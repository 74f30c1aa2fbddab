/** The interface through which a node inspects and controls the service on its replica. */
import type { ServiceControl } from '../../refinement/service-control.js';
import { type Definition, versionsOf } from '../../system/service/definition.js';
import type { AnyApplication, ServiceCommand } from '../shared/application.js';
import type { ServiceMessage } from '../shared/messages.js';
import { managedVersion, parted } from '../shared/requests.js';
import { serviceOf } from './application.js';
import { overflowCommand, switchCommand } from './commands.js';
import { missingVersion } from './execution.js';
import { isManaged, managed, ownStateOf } from './state.js';
import { switchMistake } from './switch.js';

const inputOf = (command: ServiceCommand): ServiceMessage => ({ tag: 'upgrade', version: managedVersion, ...command });

/** The behavior fingerprint of each service version. Empty in a simulation, where all nodes have the same code. */
const fingerprints = new WeakMap<Definition, () => string>();

/**
 * Registers lazily computed fingerprints for a service with several versions. Other services need none, and so do not
 * load the request generator.
 */
export const prepareFingerprints = async (application: AnyApplication): Promise<void> => {
  const latest = serviceOf(application);
  if (latest?.previous === undefined) return;
  const { behaviorOf } = await import('../../system/code-guard/samples.js');
  for (const service of versionsOf(latest)) {
    let fingerprint: string | undefined;
    fingerprints.set(service, () => (fingerprint ??= behaviorOf(service)));
  }
};

const requestIdOf = (m: ServiceMessage): string | undefined => {
  if (m.tag === 'request') return `${m.token}.${m.seqno}`;
  return m.tag === 'read' ? `${m.reader}/${m.number}` : undefined;
};

/** `undefined` unless `application` is a user's service. `app` is its state at the time `nowMs`. */
export const controlOf = (
  application: AnyApplication,
  app: unknown,
  nowMs: number,
): ServiceControl<ServiceMessage> | undefined => {
  const latest = serviceOf(application);
  if (latest === undefined) return undefined;
  const [oldest] = versionsOf(latest);
  const { version: active, failedSwitches } = isManaged(app) ? app : { version: oldest.version, failedSwitches: 0 };
  return {
    name: latest.name,
    supported: latest.version,
    active,
    failedSwitches,
    isUnused: ownStateOf(app) === oldest.init,
    problem: () => missingVersion(latest, active),
    fingerprint: () =>
      versionsOf(latest)
        .filter(({ version }) => version > active)
        .map((service) => fingerprints.get(service)?.())
        .join(),
    switchMistake: () => switchMistake(latest, managed(app, active), nowMs),
    switchInput: () => inputOf(switchCommand(latest.version, managed(app, active))),
    requestIdOf,
    overflowInput: (m, stackSlots) => {
      if (!isManaged(app) || (m.tag !== 'request' && m.tag !== 'read')) return undefined;
      const command = overflowCommand(latest, app, parted(m.value), nowMs, stackSlots);
      return command && inputOf(command);
    },
  };
};
