/** Batches with unusual requests. */
import { expect, it } from 'vitest';
import { fittingCount as inHost } from '../../src/replication/host/batching.js';
import { fittingCount as inProtocol } from '../../src/replication/protocol/batching.js';
import { initMachine, ran } from '../../src/replication/protocol/machine.js';
import { batchService } from '../../src/replication/refinement/service.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { defaultServiceParameters } from '../../src/replication/shared/configuration.js';
import { batchCodec, joined } from '../../src/replication/shared/messages.js';

const parameters = { ...defaultServiceParameters, sessionShare: 1, batchBytesMax: 5000 };

it('the commands of a service count toward the size of a batch', () => {
  const requests = Array(5).fill({ tag: 'upgrade', version: 4, command: 'fail', values: Array(256).fill(2 ** 52) });
  expect(inHost(Object.assign([...requests], { first: 0 }), parameters)).toBe(2);
  expect(inProtocol({ first: 0, next: 5, items: new Map(requests.entries()) }, parameters)).toBe(2);
  expect(batchCodec.encode({ stamp: 1, requests: requests.slice(0, 2) }).length).toBeLessThan(5000);
});

it("a node's spec check leaves a batch that evicts a session for its opener's share to the cluster's checks", () => {
  const configuration = { replicas: ['10.0.0.1:7000'], app: counter, parameters };
  const client = '10.0.1.1:7000';
  const open = (token: number, opener: string) => ({ tag: 'open', client, token, ordered: false, opener });
  const { machine } = ran(configuration, initMachine(configuration), 0, { stamp: 1, requests: [open(2, 'ann')] });
  const execute = {
    tag: 'execute',
    client,
    session: 0,
    seqno: 1,
    floor: 1,
    until: 9,
    value: joined([Uint8Array.of(1)]),
  };
  const verdictWith = (opener: string) => {
    const batch = { stamp: 2, requests: [open(4, opener), execute] };
    return batchService(configuration)({
      before: { constants: { configuration }, executor: { machine, decided: { batch: batchCodec.encode(batch) } } },
      step: { tag: 'execute' },
      after: { executor: ran(configuration, machine, 1, batch) },
      sends: [],
    })?._tag;
  };
  expect([verdictWith('bob'), verdictWith('ann')]).toEqual(['Right', undefined]);
});
