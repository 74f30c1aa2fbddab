/** Describes an engine's journals to `ironkeel audit`. */
import type { AuditedSystem } from '../../checks/audit/index.js';
import type { EngineTypes } from '../refinement/types.js';
import { isEffect, parted } from '../shared/messages.js';
import type { RsmStep } from '../spec.js';

/** An effect does not say how many operations its request had. */
const operationCount = (value: Uint8Array): number => (isEffect(value) ? 1 : parted(value).length);

/** The `audit` part of an engine. Without a `forget` of the engine's own, an audit keeps the whole history. */
export const serviceAudit = <T extends EngineTypes & { readonly specStep: RsmStep }>(): Pick<
  AuditedSystem<T>,
  'clientMessages' | 'requestsIn'
> => ({
  clientMessages: ['open', 'close', 'request', 'read', 'change', 'statusRequest', 'upgrade'],
  requestsIn: (step: RsmStep) => (step.tag === 'execute' ? operationCount(step.value) : 0),
});
