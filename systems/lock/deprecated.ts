/**
 * Names of earlier releases of `ironkeel/systems/lock`. Each forwards to its successor. Only `index.ts` imports this
 * file.
 */
import type { EnabledSteps } from '../../src/protocol/behavior.js';
import { hostedBy, type SystemDefinition } from '../../src/refinement/definition.js';
import type { HostRefinement } from '../../src/refinement/host/host-refinement.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { E } from '../../src/spec/prelude.js';
import type { TypesOf } from '../../src/system/define/define-system.js';
import { type ParameterRanges, rangesOf } from '../../src/system/define/deprecated.js';
import { type LockConfiguration, type Parameters, parameterTable } from './configuration.js';
import { type LockMessage, lockCodec } from './messages.js';
import { lockProtocol, type Node, type NodeStep } from './protocol.js';
import * as hosted from './refinement.js';
import { lock } from './system.js';

/**
 * The lock's nodes with their host code.
 * @deprecated Use `await lock.definition()`.
 */
export const lockSystem: SystemDefinition<TypesOf<typeof lock>> = hostedBy({ ...lock.parts, codec: lockCodec }, hosted);

/**
 * What the judge of a node needs.
 * @deprecated Use `(await lock.definition()).refinement`.
 */
export const lockRefinement: HostRefinement<TypesOf<typeof lock>> = lockSystem.refinement;

/**
 * Every step that may be enabled.
 * @deprecated Use `lockProtocol.enabledSteps`.
 */
export const lockSteps: EnabledSteps<Node, LockMessage, NodeStep> = lockProtocol.enabledSteps;

/**
 * Makes a configuration. `Left` has one sentence for each mistake.
 * @deprecated Use `lock.parts.constants`.
 */
export const lockConfiguration = (
  nodes: readonly EndPoint[],
  parameters: Readonly<Record<string, number>> = {},
): E.Either<readonly string[], LockConfiguration> =>
  lock.parts.constants({
    nodes: nodes.map((address) => ({ id: address, address })),
    application: undefined,
    parameters,
  });

/**
 * The bounds of each parameter.
 * @deprecated Use `parameterTable`.
 */
export const parameterRanges: ParameterRanges<Parameters> = rangesOf(parameterTable);
