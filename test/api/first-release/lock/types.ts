/** The migration: the type parameters that each generic type used to list are one bundle now. */
import type { SystemTypes } from 'ironkeel';
import type { LockConfiguration } from './configuration.js';
import type { LockAction, LockHost } from './host.js';
import type { LockHistory } from './invariants.js';
import type { LockMessage } from './messages.js';
import type { Node, NodeStep } from './protocol.js';
import type { Grant, LockSpec } from './spec.js';

export interface LockTypes extends SystemTypes {
  readonly constants: LockConfiguration;
  readonly host: LockHost;
  readonly state: Node;
  readonly message: LockMessage;
  readonly step: NodeStep;
  readonly action: LockAction;
  readonly history: LockHistory;
  readonly spec: LockSpec;
  readonly specStep: Grant;
}
