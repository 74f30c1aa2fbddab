import { expect, it } from 'vitest';
import { emptyLogAt } from '../../systems/raft/protocol/log.js';
import { EntryChecksums } from '../../systems/raft/refinement/entry-checksums.js';

it("an empty entry keeps its checksum after its buffer has been read, and another term's entry fails", () => {
  const checksums = new EntryChecksums(emptyLogAt(0, 0));
  const entry = { term: 1, stamp: 37, data: new Uint8Array(), members: null };
  checksums.append(1, entry);
  expect(entry.data.buffer.byteLength).toBe(0);
  expect(() => checksums.check(1, entry, 'sent')).not.toThrow();
  expect(() => checksums.check(1, { ...entry, term: 2 }, 'sent')).toThrow('not the one that was appended');
});
