/** The features that a system offers to operators and clients. The test contract and the manual's table use them. */
import { letsForgottenIn } from '../refinement/definition.js';
import { ModuleFault } from '../services/modules/modules.js';

/** Every capability, in the order of the manual's table. */
export const capabilityNames = ['rejoin', 'membership', 'snapshots', 'deadlines', 'ttls', 'quota', 'gateway'] as const;

/** The name of a capability; docs/nodes.md defines each. */
export type Capability = (typeof capabilityNames)[number];

/** `true` for a capability that the system has. `except` states why it lacks one that its parts suggest. */
export type Capabilities = { readonly [Name in Capability]?: true | { readonly except: string } };

/** The parts of a system that decide its capabilities. */
interface CapabilityParts {
  readonly capabilities?: Capabilities;
  readonly returning?: { readonly onlyNew?: true } | undefined;
  readonly members?: unknown;
  readonly groups?: boolean;
  readonly snapshots?: unknown;
  readonly gateway?: unknown;
}

const requiredPart: Partial<Record<Capability, string>> = {
  rejoin: 'recovery',
  membership: 'members',
  snapshots: 'snapshots',
  gateway: 'gateway',
};

const isCapability = (name: string): name is Capability => capabilityNames.some((known) => known === name);

/**
 * The declared capabilities, and those that a part implements. The latter need no declaration, so an author cannot
 * leave one untested by omission. Throws a `ModuleFault` for an invalid declaration.
 */
export const capabilitiesOf = (parts: CapabilityParts): Capabilities => {
  const implemented: Capabilities = {
    ...(letsForgottenIn(parts) && { rejoin: true }),
    ...((parts.members !== undefined || parts.groups === true) && { membership: true }),
    ...(parts.snapshots !== undefined && { snapshots: true }),
    ...(parts.gateway !== undefined && { gateway: true }),
  };
  for (const [name, declared] of Object.entries(parts.capabilities ?? {})) {
    if (!isCapability(name))
      throw new ModuleFault(`there is no capability "${name}": choose from ${capabilityNames.join(', ')}`);
    if (declared !== true && !declared?.except?.trim())
      throw new ModuleFault(`the capability ${name} must be true, or { except: 'the reason why the system lacks it' }`);
    if (declared === true && name in requiredPart && implemented[name] === undefined)
      throw new ModuleFault(`the capability ${name} needs the part "${requiredPart[name]}"`);
  }
  return { ...implemented, ...parts.capabilities };
};
