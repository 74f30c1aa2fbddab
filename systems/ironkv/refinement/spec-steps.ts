/** Maps a host's step to spec steps: key expiries, dropped versions, and the execution of a request. */

import { isOutOfMemory } from '../../../src/key-value/quota.js';
import { budgetVersion, chargesAt, isTogether, partsOf, textOfKey } from '../shared/commands.js';
import type { Message } from '../shared/messages.js';
import type { ExecuteRequest, KvSpecStep } from '../spec.js';
import { executedIn, type KvChange, replyIn } from './history/history.js';

/** The fields of a change that the mapping uses. */
type Changed = Pick<KvChange, 'before' | 'after' | 'consumed' | 'sends'>;

/** The keys that the request touches. For `keys`, those that it scanned. */
const concerned = ({ before }: Changed, { packet, next }: ExecuteRequest): readonly string[] => {
  const { command } = packet.message;
  if (command.tag !== 'keys') return [...new Set(partsOf(command).map(({ key }) => textOfKey(key)))];
  const keys: string[] = [];
  for (const key of before?.table.keysFrom(textOfKey(command.key)) ?? []) {
    if (typeof next === 'string' && key >= next) break;
    keys.push(key);
  }
  return keys;
};

/** The spec steps of an executed request (its keys' expiries, then the execution), and the keys that it touches. */
const ofRequest = (change: Changed, packet: ExecuteRequest['packet'], reply: Message<'reply'>) => {
  const { outcome } = reply;
  const time = reply.time - (change.before?.pausedMs ?? 0);
  const full = isOutOfMemory(packet.message.command, outcome);
  const apart = !full && outcome.tag === 'failed' && outcome.error === 'KEYS_APART';
  const next = outcome.tag === 'keys' && outcome.next !== null ? textOfKey(outcome.next) : null;
  const keys = concerned(change, { packet, next });
  const left = new Map<string, number>();
  const ended: KvSpecStep[] = [];
  for (const key of keys) {
    const endsAtMs = change.before?.ends.get(key);
    if (endsAtMs === undefined) continue;
    // A request that fails with `KEYS_APART` removes no expired keys.
    if (endsAtMs <= time && !apart) ended.push({ ended: key });
    else left.set(key, Math.max(1, endsAtMs - time));
  }
  const issues = packet.message.command.tag === 'version' && outcome.tag === 'number';
  const version = change.before?.protocolVersion ?? 1;
  const isBudgeted = isTogether(packet.message.command) && version >= budgetVersion;
  const limits = { ...(full && { full }), ...(isBudgeted && { charges: chargesAt(version) }) };
  return {
    keys,
    steps: [...ended, { packet, left, apart, next, ...limits, ...(issues && { version: outcome.number }) }],
  };
};

/** The spec steps of a change, and the keys that it touches. */
export const specStepsOf = (
  change: Changed,
): { readonly keys: readonly string[]; readonly steps: readonly KvSpecStep[] } => {
  const packet = executedIn(change);
  const reply = replyIn(change);
  if (packet !== undefined && reply !== undefined) return ofRequest(change, packet, reply);
  // Any other step that consumes a packet maps to no spec step here (`cluster.ts` maps joins). This includes a read
  // that is repeated at the same clock reading: its reply equals the earlier one, so the spec already has its outcome.
  const { before, after, consumed } = change;
  if (before === undefined || after === undefined || consumed !== undefined) return { keys: [], steps: [] };
  const keys = before.map === after.map ? after.ends.diff(before.ends).filter((key) => !after.ends.has(key)) : [];
  // A host drops key versions when it sends their range away, or when it has too many.
  const dropped = before.watched === undefined ? [] : (after.watched?.versions.diff(before.watched.versions) ?? []);
  return { keys, steps: [...keys.map((ended) => ({ ended })), ...dropped.map((unwatched) => ({ unwatched }))] };
};
