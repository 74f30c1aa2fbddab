/** The constants of an IronKV cluster, known to every host and never changed while it runs. */
import {
  defaultsIn,
  memberMistakes,
  type ParametersIn,
  type ParameterTable,
  parameterMistakes,
  withServedDefault,
} from '../../../src/spec/constants.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { hostsMax, wireMax } from './messages.js';
import type { Sizes } from './sizes.js';

/**
 * Each parameter's default, minimum, maximum and description. Those marked `own` are node-local; the others must be
 * identical on every node.
 */
export const parameterTable = {
  keyBytesMax: [4096, 1, 4096, 'bytes of the longest key'],
  valueBytesMax: [1 << 24, 32, 1 << 24, 'bytes of the longest value'],
  sessionWindowMax: [256, 1, 4096, 'seqnos above its floor that a session may use, and the records kept for it'],
  sessionsMax: [16_384, 8, 65_536, 'sessions that a host remembers before it lets the oldest expire'],
  sessionsAnnounced: [4096, 1, 1 << 20, 'session numbers of each host that are announced at once, ahead of their use'],
  sessionsPerMessageMax: [1024, 1, 4096, 'sessions that one message between hosts tells of', 'own'],
  delegateBytesMax: [
    32_768,
    1,
    1 << 24,
    'bytes of the pairs of one delegate; a larger single pair travels alone',
    'own',
  ],
  // An unreplicated node without an audit journal defaults to 128. Replicated groups keep the older default of 24,
  // because all members of a group must use the same value, and some may still run an earlier release.
  delegateKeysMax: withServedDefault(128, [24, 1, 65_536, 'pairs of one delegate', 'own']),
  delegateRestMs: [4, 0, 60_000, 'how long a host that has sent a delegate waits before the next', 'own'],
  deliveriesMax: [8, 1, 1024, 'messages to another host without an ack: the flow control of moves', 'own'],
  deliveryBytesMax: [
    131_072,
    1,
    1 << 24,
    'bytes of such messages from which on no further piece of a move is sent',
    'own',
  ],
  deliveryBytesPerMs: [
    4096,
    1,
    1 << 30,
    'bytes of such messages for which resending waits a millisecond longer',
    'own',
  ],
  movesMax: [64, 1, 1024, 'moves under way from one host', 'own'],
  resendMs: [50, 5, 60_000, 'how long an unacked message waits before it is sent again; doubled each time', 'own'],
  resendMsMax: [2000, 5, 600_000, 'the longest such wait', 'own'],
  resendMax: [8, 1, 1024, 'messages sent again to one host at a time', 'own'],
  rangesPerStatusMax: [256, 1, 4096, 'ranges in one status', 'own'],
  loadPeriodMs: [1000, 10, 3_600_000, 'how long a host counts requests for the load that it reports', 'own'],
  receiveMax: [1024, 1, 65_536, 'packets that a host takes in one step', 'own'],
  stepBytesMax: [1 << 20, 1, 1 << 30, 'bytes of long values after which a step takes no further packet', 'own'],
} as const satisfies ParameterTable;

/** A value for each of `parameterTable`. */
export type Parameters = ParametersIn<typeof parameterTable>;

/** The defaults. Delegates are small and have pauses between them, so that a move barely delays requests. */
export const defaultParameters: Parameters = defaultsIn(parameterTable);

/** The cluster as its hosts know it. */
export interface Configuration {
  /** The initial hosts, by index. The first owns every key at the start. */
  readonly hosts: readonly EndPoint[];
  /**
   * The configured hosts that are not among the initial ones. A joining host accepts its first roster (the list of
   * hosts) from these too, because all of `hosts` may have left.
   */
  readonly joined?: readonly EndPoint[];
  /** Whether each host is a Raft group. A joining host then accepts its first roster from any group. */
  readonly grouped?: true;
  /** The addresses that may send admin commands. Hosts may move ranges too. */
  readonly administrators: readonly EndPoint[];
  readonly parameters: Parameters;
  /** Overrides the host code's internal size thresholds. */
  readonly sizes?: Partial<Sizes>;
}

const mistakesInParameters = (chosen: Readonly<Record<string, number>>): readonly string[] => {
  const mistakes = [...parameterMistakes(parameterTable, chosen)];
  const { keyBytesMax, rangesPerStatusMax, movesMax, resendMs, resendMsMax } = { ...defaultParameters, ...chosen };
  if (resendMs > resendMsMax) mistakes.push(`resendMs (${resendMs}) must not exceed resendMsMax (${resendMsMax})`);
  // A status has two keys per range, two per move and one per cut. It must fit in a message with the longest keys.
  const statusBytes = (2 * rangesPerStatusMax + 2 * movesMax + wireMax.cuts) * keyBytesMax;
  if (statusBytes > statusKeyBytesMax) {
    mistakes.push(
      `a status reply could hold ${statusBytes} bytes of keys, but the limit is ${statusKeyBytesMax}: lower rangesPerStatusMax, movesMax or keyBytesMax`,
    );
  }
  const { sessionsPerMessageMax, sessionWindowMax } = { ...defaultParameters, ...chosen };
  // Session data must fit in a message even if every session has a full window of records.
  if (sessionsPerMessageMax * sessionWindowMax > recordsPerMessageMax) {
    mistakes.push(
      `sessionsPerMessageMax times sessionWindowMax is ${sessionsPerMessageMax * sessionWindowMax}, but must be at most ${recordsPerMessageMax}: lower one of them`,
    );
  }
  return mistakes;
};

/** The maximum number of write records in one message between hosts. */
const recordsPerMessageMax = 1 << 19;

/** The maximum bytes of keys in one status. It equals the largest value size. */
const statusKeyBytesMax = 1 << 24;

/** Makes a configuration; `Left` has one sentence for each mistake. */
export const kvConfiguration = (
  hosts: readonly EndPoint[],
  administrators: readonly EndPoint[] = [],
  parameters: Readonly<Record<string, number>> = {},
): E.Either<readonly string[], Configuration> => {
  const mistakes = [...mistakesInParameters(parameters)];
  if (hosts.length < 1 || hosts.length > hostsMax) mistakes.push(`a cluster must have 1 to ${hostsMax} hosts`);
  mistakes.push(...memberMistakes(hosts, 'host'), ...memberMistakes(administrators, 'administrator'));
  const both = administrators.filter((a) => hosts.includes(a));
  if (both.length > 0) mistakes.push(`${both.join(', ')} cannot be both a host and an administrator`);
  if (mistakes.length > 0) return E.left(mistakes);
  return E.right({ hosts, administrators, parameters: { ...defaultParameters, ...parameters } });
};

/**
 * From protocol version 2 on, a host that has keys with a TTL takes a step at least this often. Each step logs its
 * clock reading in the WAL, so after a reboot the host knows, to within this period, how much of each TTL had elapsed.
 */
export const tickPeriodMs = 1000;
