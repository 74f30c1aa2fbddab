/** Whether two systems can be the layers of one stack. */
import { tagsOf } from '../../../network/codec/join.js';
import type { TypedSystem } from '../../define-system.js';
import type { AnyLayer } from './layer.js';
import type { Layers } from './routes.js';

const shared = (one: object = {}, other: object = {}): string | undefined =>
  Object.keys(one).find((name) => Object.hasOwn(other, name));

/** Why the layers do not fit, in one sentence; `undefined` if they do. */
export const misfit = ({ upper, lower }: Layers<TypedSystem<AnyLayer>>): string | undefined => {
  const { uses } = upper.parts;
  const { provides } = lower.parts;
  if (uses === undefined) return `${upper.name} has no "uses" part; the upper layer is the first argument`;
  if (provides === undefined) return `${upper.name} uses ${uses.name}, but ${lower.name} has no "provides" part`;
  if (provides.name !== uses.name)
    return `${upper.name} uses ${uses.name}, but ${lower.name} provides ${provides.name}`;
  if (provides !== uses)
    return `they have two different objects named ${uses.name}; both must import the result of one defineObject`;
  if (lower.parts.uses !== undefined)
    return `${lower.name} uses ${lower.parts.uses.name}; stack it on a system that provides that first`;
  if (upper.name === lower.name) return 'both layers have the same name; rename one protocol';
  if (tagsOf(upper.parts.schema).includes('lower'))
    return `${upper.name} has a message "lower", which a stack needs for its lower layer; rename it`;
  if (upper.parts.libraries !== undefined && lower.parts.libraries === undefined)
    return `${upper.name} runs in libraries, but ${lower.name} has no "libraries" part`;
  if (lower.applications.length > 0) return `${lower.name} replicates an application, which only the upper layer may`;
  const parameter = shared(upper.parameters, lower.parameters);
  if (parameter !== undefined) return `both have a parameter "${parameter}"; rename one of them`;
  const role = shared(upper.roles, lower.roles);
  if (role !== undefined) return `both have a role "${role}"; rename one of them`;
  const option = shared(upper.simulationOptions, lower.simulationOptions);
  return option && `both have a simulation option "${option}"; rename one of them`;
};
