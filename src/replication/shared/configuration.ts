/** The constants of a replicated service, whichever engine orders its log. */
import { defaultsIn, type ParametersIn, type ParameterTable } from '../../spec/constants.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { AnyApplication } from './application.js';
import type { Sizes } from './sizes.js';

/** Caps the message size parameters. The transport can reassemble larger messages, but loses them more often. */
const messageBytes = 16 * 1024 * 1024;

/** The parameters that the library reads. An engine's table includes them. */
export const serviceParameterTable = {
  logLengthMax: [4096, 2, 65_536, 'operations that the log may hold above the truncation point'],
  batchRequestsMax: [256, 1, 4096, 'requests in one batch', 'own'],
  batchBytesMax: [1 << 18, 1024, messageBytes, 'bytes of one batch; a single request may exceed it', 'own'],
  requestBytesMax: [1_114_112, 16, messageBytes, "bytes of one request's value"],
  requestsHeldMax: [65_536, 1, 2 ** 24, 'requests held for execution; more are ignored, and asked again', 'own'],
  heldBytesMax: [1 << 26, 1024, 2 ** 32, 'bytes of requests held, above which long ones are ignored', 'own'],
  sessionsMax: [
    10_000,
    1,
    2 ** 20,
    'sessions that live at once; a further one replaces an idle one, or waits',
    'changes',
  ],
  sessionIdleMs: [
    60_000,
    0,
    604_800_000,
    "unused for longer, by the log's clock, a session may be replaced",
    'changes',
  ],
  sessionShare: [
    2_500,
    1,
    2 ** 20,
    'sessions that one key may have; a further one ends its least recently used',
    'changes',
  ],
  // Session IDs are below 2^40, so this maximum keeps request keys below 2^52.
  sessionWindow: [1024, 1, 4096, 'seqnos above its floor that a session may use'],
  replyBytesMax: [
    1 << 26,
    1024,
    2 ** 30,
    'bytes of replies kept for retries; beyond, those of idle sessions go',
    'changes',
  ],
  retainOpsMax: [65_536, 1, 2 ** 24, 'executed batches kept for replicas that lag', 'own'],
  retainBytesMax: [1 << 24, 0, 2 ** 34, 'bytes of executed batches that are kept for replicas that lag', 'own'],
  catchUpOpsMax: [1024, 1, 65_536, 'batches in one supply to a replica that lags', 'own'],
  catchUpBytesMax: [1 << 18, 1024, messageBytes, 'bytes of batches in one supply to a replica that lags', 'own'],
  pieceBytesMax: [1 << 17, 1024, messageBytes, 'bytes of one piece of a state that is transferred', 'own'],
  transferTriesMax: [8, 1, 1000, 'how often a piece is asked for again before the transfer is begun anew', 'own'],
} as const satisfies ParameterTable;

/** A value for each of `serviceParameterTable`. */
export type ServiceParameters = ParametersIn<typeof serviceParameterTable>;

/** The defaults, which docs/configuration.md explains. */
export const defaultServiceParameters: ServiceParameters = defaultsIn(serviceParameterTable);

/** The session limits: the parameters that can be changed through the log. */
export const limitNames = ['sessionsMax', 'sessionIdleMs', 'sessionShare', 'replyBytesMax'] as const;

/** A value for each of `limitNames`. */
export type Limits = Pick<ServiceParameters, (typeof limitNames)[number]>;

/** The session limits at bootstrap. */
export const firstLimits = ({ sessionsMax, sessionIdleMs, sessionShare, replyBytesMax }: Limits): Limits => ({
  sessionsMax,
  sessionIdleMs,
  sessionShare,
  replyBytesMax,
});

/** The static cluster configuration. Later membership changes are recorded in the log. */
export interface Configuration<P extends ServiceParameters = ServiceParameters> {
  /** The founding members. */
  readonly replicas: readonly EndPoint[];
  /** Further configured nodes, which may have become members since bootstrap. */
  readonly joined?: readonly EndPoint[];
  /** The addresses that may send admin commands, such as membership changes. */
  readonly administrators?: readonly EndPoint[];
  readonly app: AnyApplication;
  readonly parameters: P;
  /** Overrides of the host code's `defaultSizes`. */
  readonly sizes?: Partial<Sizes>;
}
