/**
 * Names of earlier releases of `ironkeel/systems/ironkv`. Each forwards to its successor. Only `index.ts` imports this
 * file.
 */
import type { OpenSession as AnyOpenSession } from '../../src/client/session-window.js';
import type { HostRefinement } from '../../src/refinement/host/host-refinement.js';
import {
  type DefinitionMembers,
  type ParameterRanges,
  rangesOf,
  withDefinitionMembers,
} from '../../src/system/define/deprecated.js';
import { ironkvDefinition, type KvTypes } from './refinement/host.js';
import { type Parameters, parameterTable } from './shared/configuration.js';
import type { Session } from './shared/messages.js';
import { ironkv as system } from './system.js';

/** IronKV, the sharded key-value store. Its deprecated members are those of `ironkvDefinition`. */
export const ironkv: typeof system & DefinitionMembers<KvTypes> = withDefinitionMembers(system, ironkvDefinition);

/**
 * The refinement that a host's judge checks.
 * @deprecated Use `ironkvDefinition.refinement`.
 */
export const ironkvRefinement: HostRefinement<KvTypes> = ironkvDefinition.refinement;

/**
 * The bounds of each parameter.
 * @deprecated Use `parameterTable`.
 */
export const parameterRanges: ParameterRanges<Parameters> = rangesOf(parameterTable);

/**
 * A session in which every seqno below `next` is settled.
 * @deprecated Use `OpenSession<Session>`, with `OpenSession` from `ironkeel/client`.
 */
export type OpenSession = AnyOpenSession<Session>;
