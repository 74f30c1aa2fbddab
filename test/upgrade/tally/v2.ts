/** Version 2 of tally, in the variants that the tests need. */
import {
  type ClientProgram,
  defineSystem,
  E,
  type EarlierVersion,
  type EndPoint,
  endPoint,
  everyHost,
  networks,
  rulesOf,
} from '../../../src/index.js';
import { type Constants, commonParts, modelWith } from './shared.js';
import type { StateV1 } from './v1.js';
import { type MessageV2, messages, protocolV2, type StateV2, type Variant } from './v2-protocol.js';

type Stored<S> = Omit<S, 'me' | 'constants'>;

export const migrate = ({ count, ...rest }: Stored<StateV1>): Stored<StateV2> => ({
  ...rest,
  sum: count,
  switchedAt: 0,
});

const revert = ({ sum, switchedAt: _, ...rest }: Stored<StateV2>): Stored<StateV1> => ({ ...rest, count: sum });

export const rules = async () => rulesOf((await import('./v1.js')).v1.parts);

const sameLog = (leader: EndPoint) =>
  everyHost<StateV2, MessageV2, null>("each sum follows from the leader's log", 'tally', (s, host, { hosts }) => {
    const at = hosts.get(leader)?.switchedAt || Infinity;
    const expected = s.position < at ? s.position : at - 1 + 10 * (s.position - at);
    return s.sum === expected ? undefined : { host, sum: s.sum, expected };
  });

const adder = (leader: EndPoint): ClientProgram<MessageV2> => ({
  start: (io) => {
    const add = (seqno: number): void => {
      io.send(leader, { tag: 'add', seqno });
      io.after(15, () => add(seqno + 1));
    };
    add(1);
  },
  receive: () => undefined,
});

/** Version 2 with this entry for version 1, if any. Only the plain variant has host code. */
export const tallyV2 = (variant: Variant, first: EarlierVersion | undefined) =>
  defineSystem({
    ...commonParts<MessageV2>(),
    protocol: protocolV2(variant),
    schema: messages,
    fixed: ['me', 'constants'],
    varying: [],
    ...(Object.keys(variant).length === 0 && { host: () => import('./v2-host.js') }),
    versions: {
      current: 2,
      earlier: first === undefined ? {} : { 1: first },
      switchover: {
        message: (version) => ({ tag: 'upgrade', version }) as const,
        active: ({ switchedAt }) => (switchedAt > 0 ? 2 : 1),
      },
    },
    cluster: ({ nodes }: Constants) => modelWith([sameLog(nodes[0] as EndPoint)]),
    snapshots: {
      holds: ({ sum }) => `a total of ${sum}`,
      restored: (initial, [first]) => E.right({ state: { ...initial, sum: first?.state.sum ?? 0 } }),
    },
    simulation: async () => ({
      claims: { safeUnder: networks, liveUnder: [] },
      draw: (random) => {
        const hosts = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
        const constants = { nodes: hosts, parameters: { resendMs: random.int(1, 10) } };
        return { constants, hosts, clients: [adder(hosts[0] as EndPoint)] };
      },
    }),
  });

/** Behaves like version 1 until the switchover, and can be rolled back until then. */
export const v2 = tallyV2({}, { migrate, revert });

/** Refuses the steps of version 1, and so brings its rules. */
export const v2Eager = tallyV2({ eager: true }, { rules, migrate });

/** The same by an author who forgot the rules. */
export const v2WithoutRules = tallyV2({ eager: true }, { migrate });
