/** The service's messages have one wire form in every engine. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import { codecOf, tagsOf } from '../../src/host/index.js';
import { engineSchema } from '../../src/replication/shared/index.js';
import { serviceCodec } from '../../src/replication/shared/messages.js';
import { E } from '../../src/spec/prelude.js';
import { rsmSchema } from '../../systems/ironrsm/shared/messages.js';
import { paxosSchema } from '../../systems/wormpaxos/shared.js';

const bare = engineSchema<never>(() => ({}));

it.each([
  ['ironrsm', codecOf<unknown>(rsmSchema)],
  ['wormpaxos', codecOf<unknown>(paxosSchema)],
])("clients decode what %s encodes of the service's messages", async (_, codec) => {
  const messages = arbitraryOf(bare).filter(({ tag }) => !tag.startsWith('unused'));
  await fc.assert(
    fc.property(messages, (message) => {
      expect(serviceCodec.decode(codec.encode(message))).toEqual(E.right(message));
    }),
    { seed: 1 },
  );
});

it("refuses an engine's message that has the tag of one of the service's", () => {
  const clashing = engineSchema<{ readonly tag: 'reply' }>((S) => ({ reply: S.struct({ tag: S.literal('reply') }) }));
  expect(() => tagsOf(clashing)).toThrow('the message "reply" belongs to the replication library');
});
