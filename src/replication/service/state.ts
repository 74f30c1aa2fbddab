/** The replicated state of a service: its own state, and the bookkeeping around it. */

import type { ActiveCode } from '../../operations/builds/deployment.js';
import { asReloaded } from '../../protocol/purity/reloaded.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import { recordingVersion } from '../../refinement/service-control.js';
import type { ResultHistory } from '../../spec/result-history.js';
import { managedVersion, reloadsVersion } from '../shared/requests.js';
import { noTimers, type Timers } from './timers.js';

/** The first protocol version in which a request fails if it writes to any bytes of its state in place. */
const bytesVersion = 8;

const marker = 'ironkeel.service';

/**
 * A service's state together with its version, timers and quota. Before protocol version 4, replicas store only the
 * service's own state, which earlier releases can read. Those releases cannot run a service with timers, so scheduling
 * a timer converts the state to this form at any protocol version.
 */
export interface ManagedState extends Omit<ActiveCode, 'isExact'> {
  readonly [marker]: 1;
  /** Absent before `recordingVersion`, so that those states keep the form that earlier releases have. */
  readonly isExact?: true;
  /** From `bytesVersion` on. */
  readonly checksBytes?: true;
  /** From `reloadsVersion` on. */
  readonly reloads?: true;
  /** The editions of the code that have run this version since `recordingVersion`, with the active one last. */
  readonly editions?: readonly number[];
  /** Present while the cluster confirms results. */
  readonly history?: ResultHistory;
  readonly state: unknown;
  readonly timers: Timers;
  /** The footprint of `state` and `timers`. */
  readonly usedBytes: number;
  readonly limitBytes: number | null;
  /** The calls that fail without executing: the digest of one that overflowed the stack, or an `abortValue`. */
  readonly overflows: readonly number[];
  /** The number of switches whose migration failed. */
  readonly failedSwitches: number;
}

export const isManaged = (app: unknown): app is ManagedState =>
  typeof app === 'object' && app !== null && (app as ManagedState)[marker] === 1 && 'failedSwitches' in app;

/** `app` in the managed form. A bare state belongs to the oldest version, `version`. */
export const managed = (app: unknown, version: number): ManagedState =>
  isManaged(app)
    ? app
    : {
        [marker]: 1,
        version,
        state: app,
        timers: noTimers,
        usedBytes: bytesOfValue(app) + bytesOfValue(noTimers),
        limitBytes: null,
        overflows: [],
        failedSwitches: 0,
      };

/** `app` after the switch to `protocolVersion`. A bare state belongs to the oldest version, `version`. */
export const upgraded = (app: unknown, version: number, protocolVersion: number): unknown => {
  if (protocolVersion < managedVersion) return app;
  if (protocolVersion < recordingVersion) return managed(app, version);
  return {
    ...managed(app, version),
    isExact: true,
    ...(protocolVersion >= bytesVersion && { checksBytes: true }),
    ...(protocolVersion >= reloadsVersion && { reloads: true }),
  };
};

/** Whether the log can fail a timer, and can say why a call fails. That starts with `reloadsVersion` too. */
export const recordsAborts = (app: ManagedState): boolean => app.reloads === true;

/** What `app` says about its code. */
export const codeIn = ({ version, build, switches, earlier, isExact }: ManagedState): ActiveCode => ({
  version,
  build,
  switches,
  earlier,
  isExact: isExact === true,
});

/** The state that the service's code sees. */
export const ownStateOf = (app: unknown): unknown => (isManaged(app) ? app.state : app);

/** `ownStateOf`, as a request gets it. The first call after the switch to `reloadsVersion` copies it. */
export const seenStateOf = (app: unknown): unknown =>
  isManaged(app) && app.reloads ? asReloaded(app.state) : ownStateOf(app);
