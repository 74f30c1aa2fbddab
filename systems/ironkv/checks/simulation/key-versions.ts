/** Simulated clients that use key versions and the commands on many keys. The spec judges the replies. */

import type { ExpectedVersion } from '../../../../src/key-value/versions.js';
import type { Random } from '../../../../src/platform/random.js';
import type { Transition } from '../../../../src/refinement/host/transition.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { versionOf, watchedIn } from '../../protocol/protocol.js';
import { executedIn, replyIn } from '../../refinement/history/history.js';
import type { KvTypes } from '../../refinement/types.js';
import { bulkVersion, bytesOfKey, type Command, protocolVersionOf } from '../../shared/commands.js';

/** The share of commands that use versions. */
const versionShare = 0.3;

/** How many issued versions the clients remember. Keeping only the latest few makes it likely that some are current. */
const rememberedMax = 3;

const bulkShare = 0.06;

/** The history checks each key on its own, and knows only the results of plain sets. The Redis clients delete. */
const drawBulk = (random: Random, keys: readonly string[]): Command => {
  const named = [...new Set([random.pick(keys), random.pick(keys)])].map(bytesOfKey);
  const key = named[0] as Uint8Array;
  if (random.chance(0.6))
    return { tag: 'readAll', key, reads: named.map((one) => ({ tag: random.pick(['get', 'length']), key: one })) };
  const value = bytesOfKey(String(random.int(0, 9)));
  const commands = named.map((one) => ({ tag: 'set', key: one, value, when: 'always' }) as const);
  return { tag: 'togetherCounted', key, expected: [], commands };
};

/** The versions of one run, and the goals that a campaign must reach with them. */
export class KeyVersions {
  readonly #counts = {
    'key version issued': 0,
    'unchanged version accepted': 0,
    'changed version refused': 0,
    'version dropped by a move': 0,
    'oldest version dropped': 0,
  };
  readonly #remembered: ExpectedVersion[] = [];
  /** The protocol version of each host. */
  readonly #versions = new Map<EndPoint, number>();

  /**
   * Mixes version commands into `next` once any host has switched to protocol version 2. A gateway waits until its own
   * host (`beside`) has switched: it has no retry timer for that host, so an ignored request would wait forever.
   */
  mixedInto(
    next: (random: Random) => Command,
    keys: readonly string[],
    beside?: EndPoint,
  ): (random: Random) => Command {
    return (random) => {
      const version =
        beside === undefined ? Math.max(1, ...this.#versions.values()) : (this.#versions.get(beside) ?? 1);
      if (version >= bulkVersion && random.chance(bulkShare)) return drawBulk(random, keys);
      return version >= 2 && random.chance(versionShare) ? this.#draw(random, keys) : next(random);
    };
  }

  observe({ host, before, after, step, sends }: Transition<KvTypes>): void {
    this.#versions.set(host, Math.max(versionOf(after), this.#versions.get(host) ?? 1));
    const [was, is] = [watchedIn(before), watchedIn(after)];
    if (is.issued > was.issued) this.#counts['key version issued']++;
    if (step.tag === 'dropVersions') this.#counts['oldest version dropped']++;
    if (step.tag === 'delegate' && is.versions.size < was.versions.size) this.#counts['version dropped by a move']++;
    if (step.tag !== 'request' || protocolVersionOf(step.packet.message.command) !== 2) return;
    if (executedIn({ before, after, consumed: step.packet, sends }) === undefined) return;
    const outcome = replyIn({ sends })?.outcome;
    if (outcome?.tag === 'done')
      this.#counts[outcome.done ? 'unchanged version accepted' : 'changed version refused']++;
    if (outcome?.tag !== 'number') return;
    this.#remembered.push({ key: new Uint8Array(step.packet.message.command.key), version: outcome.number });
    this.#remembered.splice(0, this.#remembered.length - rememberedMax);
  }

  counts(): Readonly<Record<string, number>> {
    return this.#counts;
  }

  #draw(random: Random, keys: readonly string[]): Command {
    if (this.#remembered.length === 0 || random.chance(0.55))
      return { tag: 'version', key: bytesOfKey(random.pick(keys)) };
    const first = random.pick(this.#remembered);
    const versions = random.chance(0.3) ? [first, random.pick(this.#remembered)] : [first];
    const key = random.chance(0.5) ? first.key : bytesOfKey(random.pick(keys));
    const value = bytesOfKey(String(random.int(0, 9)));
    return { tag: 'togetherIf', key, versions, expected: [], commands: [{ tag: 'set', key, value, when: 'always' }] };
  }
}
