/** What three honest replicas send to choose two operations, for the tests of the history and the invariants. */

import { counter } from '../../src/replication/shared/applications/counter.js';
import { endPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import {
  type Ballot,
  batchCodec,
  digestOf,
  joined,
  type Request,
  type RsmMessage,
} from '../../systems/ironrsm/shared/messages.js';

export const replicas = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
export const [first] = replicas as [(typeof replicas)[number]];
export const client = endPoint('10.0.0.9:9000');
const parameters = { ...defaultParameters, pieceBytesMax: 8 };
export const configuration = { replicas, app: counter, parameters };

export const value = joined([Uint8Array.of(1)]);
export const batchOf = (stamp: number, ...requests: Request[]): Uint8Array => batchCodec.encode({ stamp, requests });
export const execute = { tag: 'execute', client, session: 0, seqno: 1, floor: 1, until: 9 } as const;
export const opening = batchOf(3, { tag: 'open', client, token: 1, ordered: false, opener: '' });
export const execution = batchOf(5, { ...execute, value });
export const empty = batchOf(0);
export const batches = [opening, execution];

export const ballot: Ballot = { seqno: 1, proposer: 0 };
export const later: Ballot = { seqno: 2, proposer: 1 };

export const from = (sender: number, message: RsmMessage): Packet<RsmMessage> => ({
  source: replicas[sender] as typeof first,
  target: first,
  message,
});

export const all = [0, 1, 2];

/** Two operations, voted for by all in the first ballot. */
export const honest: readonly Packet<RsmMessage>[] = [
  from(0, { tag: '1a', ballot, sentMs: 0 }),
  ...all.map((i) => from(i, { tag: '1b', ballot, sentMs: 0, time: 0, truncationPoint: 0, votes: [] })),
  ...batches.flatMap((batch, opn) => [
    from(0, { tag: '2a', ballot, opn, batch }),
    ...all.map((i) => from(i, { tag: '2b', ballot, opn, digest: digestOf(batch) })),
  ]),
];
