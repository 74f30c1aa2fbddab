/** A follower's side of replication (README.md, "Replication"). */
import type { EndPoint } from '../../../src/host/index.js';
import type { Entry, Peered } from '../shared/messages.js';
import type { Server } from './server.js';

/** Bytes of a message's buffer that an entry may keep alive besides its own. */
const wasteBytesMax = 16_384;

/** Decoded bytes are views of their message's buffer, which a small entry must not keep alive. */
const owned = (entry: Entry): Entry => {
  const { term, stamp, data, members } = entry;
  const isCheap = data.buffer.byteLength - data.length <= Math.max(wasteBytesMax, data.length);
  // Not simulated: the appends of a run are too small to need a copy.
  return isCheap ? entry : { term, stamp, data: new Uint8Array(data), members };
};

const reject = (s: Server, leader: EndPoint, { prevIndex, prevTerm }: Peered<'append'>): void => {
  const { log } = s;
  let hintIndex = Math.min(log.last, prevIndex);
  while ((log.at(hintIndex)?.term ?? 0) > prevTerm) hintIndex--;
  const hintTerm = log.termAt(hintIndex) as number;
  s.send(leader, { tag: 'rejected', term: s.term, life: s.life, prevIndex, hintIndex, hintTerm });
};

/** Takes an append of the current term's leader, and answers it. */
export const acceptAppend = (s: Server, leader: EndPoint, m: Peered<'append'>): void => {
  const { log } = s;
  s.reportedCommit = m.commit;
  if (!log.matches(m.prevIndex, m.prevTerm)) {
    reject(s, leader, m);
    return;
  }
  const atBase = m.prevIndex < log.base ? m.entries[log.base - m.prevIndex - 1] : undefined;
  if (atBase !== undefined && atBase.term !== log.baseTerm) return;
  let match = m.prevIndex;
  for (const entry of m.entries) {
    if (log.matches(++match, entry.term)) continue;
    if (match <= log.last) log.truncateFrom(match);
    log.push(owned(entry));
    s.observeEntry(entry);
  }
  const known = Math.min(m.commit, match);
  if (known > s.commit) s.commit = known;
  s.stable = m.stable;
  const isEarly = s.early.confirms(match, m.round);
  s.send(leader, { tag: 'appended', term: s.term, life: s.life, match, round: m.round }, isEarly);
};
