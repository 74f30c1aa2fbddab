/** Clients that use key versions under simulation. The spec judges the replies. */

import type { ExpectedVersion } from '../../../../src/key-value/versions.js';
import type { Random } from '../../../../src/platform/random.js';
import type { Transition } from '../../../../src/refinement/host/transition.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { versionOf, watchedIn } from '../../protocol/protocol.js';
import { executedIn, replyIn } from '../../refinement/history/history.js';
import type { KvTypes } from '../../refinement/types.js';
import { bytesOfKey, type Command, protocolVersionOf } from '../../shared/commands.js';

/** The share of commands that use versions. */
const versionShare = 0.3;

/** How many issued versions the clients remember. Keeping only the latest few makes it likely that some are current. */
const rememberedMax = 3;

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
  readonly #switched = new Set<EndPoint>();

  /**
   * Mixes version commands into `next` once any host has switched to protocol version 2. A gateway waits until its own
   * host (`beside`) has switched: it has no retry timer for that host, so an ignored request would wait forever.
   */
  mixedInto(
    next: (random: Random) => Command,
    keys: readonly string[],
    beside?: EndPoint,
  ): (random: Random) => Command {
    const isSwitched = (): boolean => (beside === undefined ? this.#switched.size > 0 : this.#switched.has(beside));
    return (random) => (isSwitched() && random.chance(versionShare) ? this.#draw(random, keys) : next(random));
  }

  observe({ host, before, after, step, sends }: Transition<KvTypes>): void {
    if (versionOf(after) >= 2) this.#switched.add(host);
    const [was, is] = [watchedIn(before), watchedIn(after)];
    if (is.issued > was.issued) this.#counts['key version issued']++;
    if (step.tag === 'dropVersions') this.#counts['oldest version dropped']++;
    if (step.tag === 'delegate' && is.versions.size < was.versions.size) this.#counts['version dropped by a move']++;
    if (step.tag !== 'request' || protocolVersionOf(step.packet.message.command) < 2) return;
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
