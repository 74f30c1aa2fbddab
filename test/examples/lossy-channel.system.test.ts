/** The example of a network as a multiset, of symmetry sets and of strong fairness. */
import { explore } from 'ironkeel/checks';
import { describe, expect, it } from 'vitest';
import { lossyChannel } from '../../examples/lossy-channel.js';

describe('a lossy channel', () => {
  it('gets every greeting through under strong fairness; each of three senders has six states', async () => {
    expect(await explore(lossyChannel)).toMatchObject({ complete: true, found: [], distinct: 6 ** 3 });
  });

  it('may lose one forever under weak fairness', async () => {
    const { found } = await explore({ ...lossyChannel, fair: ({ tag }) => tag !== 'lose' });
    expect(found).toMatchObject([{ code: 'LEADS_TO', rule: 'in the end all are acked' }]);
    expect(found[0]?.trace.slice(found[0].loopFrom).map(({ taken }) => taken?.tag)).toContain('lose');
  });

  it('has one state for each multiset of three out of six, if senders are symmetric', async () => {
    const properties = lossyChannel.properties.filter(({ kind }) => kind !== 'leadsTo');
    const explored = await explore({ ...lossyChannel, properties }, { symmetry: true });
    expect(explored).toMatchObject({ complete: true, found: [], distinct: 56 });
  });
});
