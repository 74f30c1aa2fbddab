/** Compares the packets of a replayed step with the checksums that a WAL has in their place. */
import { crc32 } from 'node:zlib';
import type { AbridgedSend } from '../../host/step/step-io.js';
import type { Codec } from '../../network/codec/codec.js';
import { WireError } from '../../network/codec/wire.js';
import type { Packet } from '../../spec/packet.js';

/** The encoding is canonical, so equal messages have equal checksums. A message outside the schema matches nothing. */
const contentOf = <M>(codec: Codec<M>, message: M): string => {
  try {
    const bytes = codec.encode(message);
    return `${bytes.length} ${crc32(bytes)}`;
  } catch (error) {
    if (error instanceof WireError) return '';
    throw error;
  }
};

/** The packets of `sent` that match no entry of `abridged`, and an entry that no packet matches, if there is one. */
export const matchAbridged = <M>(
  codec: Codec<M>,
  sent: readonly Packet<M>[],
  abridged: readonly AbridgedSend[],
): { readonly others: readonly Packet<M>[]; readonly missing: AbridgedSend | undefined } => {
  const unmatched = new Map<string, AbridgedSend[]>();
  for (const send of abridged) {
    const id = `${send.target} ${send.length} ${send.checksum}`;
    const same = unmatched.get(id);
    if (same === undefined) unmatched.set(id, [send]);
    else same.push(send);
  }
  let last: M | undefined;
  let content = '';
  const others = sent.filter(({ target, message }) => {
    // A broadcast repeats one message.
    if (message !== last) content = contentOf(codec, message);
    last = message;
    return unmatched.get(`${target} ${content}`)?.pop() === undefined;
  });
  return { others, missing: [...unmatched.values()].find((same) => same.length > 0)?.[0] };
};
