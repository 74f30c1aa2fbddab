/** A caller's text at the start of a service's refusal. */
import { expect, it } from 'vitest';
import { outcomeOfReply } from '../../src/http/requests.js';
import { S } from '../../src/network/codec/fields.js';
import { joined } from '../../src/replication/shared/messages.js';
import { refusalStarts } from '../../src/replication/shared/service-operations.js';
import { definitionOf } from '../../src/services/definition.js';
import { lineUnder } from '../../src/services/logged-request.js';
import { Shop, shopWith } from '../events/shop.js';

const args = { name: S.text(100) };
const inner = shopWith();
const requests = {
  plain: { args, apply: (_, { name }) => ({ error: `${name} is taken` }) },
  coded: { args, errors: { taken: {} }, apply: (_, { name }) => ({ error: `${name} is taken`, code: 'taken' }) },
  passOn: { apply: (s, _, context) => ({ ...inner.apply(s, { tag: 'buy', count: 13 }, context)[1] }) },
};

const reserved = ['internal error: ', 'shop has no request ', 'x has no request "@{', ...Object.values(refusalStarts)];

it.each(reserved)('a refusal that starts with %j is still a refusal', async (name) => {
  const shop = new Shop({ requests });
  const refused = { tag: 'Refused', known: 'not executed', message: `refused: ${name} is taken` };
  expect(await shop.call('plain', { name }, { idempotencyKey: 'k' })).toEqual(refused);
  expect(shop.node.store.keys.replies.size).toBe(1);
  expect(await shop.call('coded', { name })).toEqual({ ...refused, code: 'taken' });
  const service = definitionOf(shop.api);
  const seqno = shop.node.submit(joined([Buffer.from(lineUnder(service, { tag: 'plain', name }))]));
  expect(outcomeOfReply(service, JSON.stringify(shop.node.advance().replyTo(seqno))).status).toBe(409);
});

it('any other refusal keeps its text, and a failure that a request passes on stays one', async () => {
  const shop = new Shop({ requests });
  expect((await shop.call('plain', { name: 'OOM:' })).message).toBe('OOM: is taken');
  expect(await shop.call('passOn')).toMatchObject({ tag: 'Failed', message: expect.stringMatching(/^internal error/) });
  expect((await shop.call('plain', { name: 'internal error:' })).tag).toBe('Refused');
});

it.each(reserved)('a claim sees a refusal that starts with %j as the code has written it', async (name) => {
  const ensures = { 'names it': (_, { name }, reply) => reply.error === `${name} is taken` && reply.code === 'taken' };
  const shop = new Shop({ requests: { coded: { ...requests.coded, ensures } } });
  expect(await shop.call('coded', { name })).toMatchObject({ tag: 'Refused', message: `refused: ${name} is taken` });
});
