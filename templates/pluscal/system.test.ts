import { contractSuite, expectTla } from 'ironkeel/vitest';
import { expect, it } from 'vitest';

it('keeps its invariant in every state of the model', () => expectTla('./Counter.tla'), 60_000);

// Three real nodes: the count continues after all of them crash, and their journals pass an audit.
await contractSuite('./cluster.yaml', {
  workload: async ({ client, round }) => expect(await client('increment')).toBe(round + 1),
});
