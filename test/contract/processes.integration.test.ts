/** Every registered system and compiled example meets the contract on real processes. */
import { expect, it } from 'vitest';
import { systemNames } from '../../src/cluster/registry/systems.js';
import { type ContractOptions, contractSuite } from '../../src/vitest/index.js';
import { isCampaign } from '../campaign-size.js';
import { exampleFile } from '../mpcal/examples/models.js';

/** A workload for a number that `raise` increases and `read` returns. */
const rising =
  (raise: readonly string[], read: readonly string[]): ContractOptions['workload'] =>
  async ({ client, round }) => {
    const before = Number(await client(...read));
    expect(before).toBeGreaterThanOrEqual(round);
    // A transaction may abort on a busy machine.
    while (Number(await client(...read)) === before) await client(...raise);
  };

let lockEpoch = 0;

/** A key-value store needs no options, and neither does a system without clients. */
const options: Readonly<Record<string, ContractOptions>> = {
  wormpaxos: { alsoTest: ['ttls'] },
  vard: {
    workload: async ({ client, round }) => {
      expect(Number(await client('get', 'n'))).toBe(round);
      await client('put', 'n', String(round + 1));
    },
  },
  lock: {
    parameters: { holdMs: 20 },
    workload: async ({ status }) => {
      const epoch = async () => Math.max(...(await status()).map((row) => Number(row.epoch ?? 0)));
      const first = await epoch();
      expect(first).toBeGreaterThanOrEqual(lockEpoch);
      while (lockEpoch <= first + 3) lockEpoch = await epoch();
    },
  },
  'primary-backup': {
    nodes: 2,
    workload: async ({ client, round }) => expect(await client('increment')).toBe(round + 1),
  },
  wormspace: {
    workload: async ({ client, round }) => {
      for (let place = 0; place <= round; place++)
        expect(await client('alloc', String(place), `v${round}`)).toBe(`v${place}`);
    },
  },
  wormlog: {
    parameters: { retryMs: '1s', takeoverMs: '3s', registerResendMs: '1s', segmentLength: 8 },
    workload: rising(['append', 'x'], ['tail']),
  },
  wormtx: {
    parameters: { voteTimeoutMs: '8s', registerResendMs: '1s' },
    workload: rising(['deposit', 'r1/x', '1'], ['balance', 'r1/x']),
  },
  locksvc: {
    nodes: 2,
    workload: async ({ client, round }) => {
      if (round > 0) expect(await client('unlock', `owner${round - 1}`)).toBe(true);
      expect([await client('lock', `owner${round}`), await client('lock', 'other')]).toEqual([true, false]);
    },
  },
  dqueue: {
    nodes: 2,
    workload: async ({ client, round }) => {
      for (const item of ['x', 'y']) expect(await client('dequeue')).toBe(round === 0 ? null : `${item}${round - 1}`);
      for (const item of ['x', 'y']) await client('enqueue', `${item}${round}`);
    },
  },
};

/** These take the steps of their spec in client libraries, which write no journals, or need no client at all. */
const withoutSpecSteps = /^(wormspace|wormlog|lockserv)/;

/** Variants of a system that CI tests here, and systems that other tests run on real processes. */
const leftToCampaigns = /^(lock.*|primary-backup|raft|ironkv.*|vard|worm.*|dqueue|pbkvs|raftkvs)$/;

const examples = ['locksvc', 'dqueue', 'pbkvs', 'raftkvs'];

const declare = (name: string): Promise<void> =>
  examples.includes(name)
    ? contractSuite(exampleFile(name, 'cluster.yaml'), options[name])
    : contractSuite(name, { specStepsMin: withoutSpecSteps.test(name) ? 0 : 1, ...options[name] });

for (const name of [...systemNames(), ...examples]) {
  if (isCampaign || !leftToCampaigns.test(name)) await declare(name);
  else it(`${name} on real processes`, ({ skip }) => skip('Only campaigns run it.'));
}
