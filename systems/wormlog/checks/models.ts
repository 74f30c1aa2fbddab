/** WormLog on the spec of the registers, for the model checker. Calls may fail any number of times. */
import {
  type EndPoint,
  endPoint,
  libraryCaller,
  type Models,
  PersistentMap,
  type SystemTypes,
  sometimes,
} from '../../../src/index.js';
import type { History } from '../invariants.js';
import type { Node } from '../protocol.js';
import type { Configuration, Message, Request } from '../shared.js';

type Types = SystemTypes & { constants: Configuration; state: Node; message: Message; history: History };

/** Numbers the open calls in the order of their tasks, and drops the tokens, which mean nothing to the spec. */
const renumberCalls = (s: Node): readonly [Node, (id: number) => number | undefined] => {
  const open = [...s.calls].sort(([, a], [, b]) => a - b);
  const ids = new Map(open.map(([id], i) => [id, i]));
  const calls = PersistentMap.of(open.map(([, key], i) => [i, key] as const));
  const sequencer = s.sequencer && { ...s.sequencer, tokens: [] };
  return [{ ...s, sequencer, calls, nextCall: open.length }, (id) => ids.get(id)];
};

const append = (byte: number): Request => ({ op: 'append', value: Uint8Array.of(byte) });

/**
 * What each model has: its sequencers, the positions in a segment, the highest segment, and each library's requests.
 */
export const scripts = {
  failover: { sequencers: 2, segmentLength: 1, segmentMax: 1, libraries: [[append(1), append(2)]] },
  tail: { sequencers: 2, segmentLength: 1, segmentMax: 1, libraries: [[append(1), { op: 'tail' }]] },
  holes: {
    sequencers: 1,
    segmentLength: 2,
    segmentMax: 0,
    libraries: [
      [append(1)],
      [
        { op: 'fill', position: 0 },
        { op: 'read', position: 0 },
      ],
    ],
  },
  trim: {
    sequencers: 1,
    segmentLength: 1,
    segmentMax: 1,
    libraries: [
      [append(1)],
      [
        { op: 'trim', position: 1 },
        { op: 'read', position: 0 },
      ],
    ],
  },
} as const satisfies Record<string, { libraries: readonly (readonly Request[])[] } & Record<string, unknown>>;

/** The model of one script.
 * A second sequencer takes over at any time after the first has a segment. A library has one request in flight.
 */
export const logModel = <T extends Types>(models: Models<T>, name: keyof typeof scripts) => {
  const { sequencers, segmentLength, segmentMax, libraries } = scripts[name];
  const nodes = Array.from({ length: sequencers }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const libraryAt = (i: number): EndPoint => endPoint(`10.0.2.${i + 1}:7000`);
  // The first heartbeat is never due: a heartbeat only makes a sequencer stop, which it may do anyway.
  const parameters = { segmentLength, retryMs: 0, heartbeatMs: 1, takeoverMs: 0, sealWindow: 1 };
  const isWithin = ({ sequencer, tasks }: Node): boolean => {
    const call = tasks.get(0)?.call;
    if (sequencer === null) return tasks.size <= 1;
    return sequencer.term <= 1 && (call?.op !== 'alloc' || call.segment <= segmentMax);
  };
  return (models as unknown as Models<Types>).protocolModel({
    name: `WormLog, ${name}`,
    constants: { nodes, roles: { sequencer: nodes }, parameters },
    hosts: [...nodes, ...libraries.map((_, i) => libraryAt(i))],
    clientPackets: libraries.flatMap((requests, i) =>
      requests.map((request, id) => ({
        source: libraryCaller,
        target: libraryAt(i),
        message: { tag: 'request', id, request } as const,
      })),
    ),
    rebootsMax: 0,
    promptReturns: true,
    copyHistory: (history) => ({ ...(history as History) }),
    renumberCalls: (state) => renumberCalls(state as Node),
    within: ({ hosts }) => {
      const [first, second] = nodes.map((node) => (hosts.get(node) as Node).sequencer);
      const isInTurn = (second?.term ?? 0) === 0 || (first?.mode !== 'claiming' && first?.term === 1);
      return isInTurn && [...hosts.values()].every((state) => isWithin(state as Node));
    },
    properties: [
      sometimes(
        'every request is answered',
        ({ sent }) =>
          [...sent.values()].filter(({ target }) => target === libraryCaller).length === libraries.flat().length,
      ),
    ],
  });
};
