/**
 * Key versions under simulation: the commands that clients send, and a check of their replies. The check reads only the
 * commands and replies in log order, and shares only the codecs with the application.
 */

import { textIn } from '../../../checks/key-value/recorded.js';
import type { ExpectedVersion } from '../../../key-value/versions.js';
import type { Random } from '../../../platform/random.js';
import type { Evidence } from '../../../refinement/cluster/cluster.js';
import { E } from '../../../spec/prelude.js';
import {
  type KvKeyCommand,
  type KvOperation,
  type KvOperationReply,
  operationCodec,
  operationReplyCodec,
} from '../../shared/applications/kv-commands.js';

/** A rule that a reply broke. */
export interface VersionDefect {
  readonly rule: string;
  readonly evidence: NonNullable<Evidence>;
}

/** The share of commands that use versions. */
const versionShare = 0.3;

/** How many recent key versions clients remember. The number is small, so that some of them are still current. */
const rememberedMax = 3;

const decoded = (operation: Uint8Array, reply: Uint8Array): readonly [KvOperation, KvOperationReply] | undefined => {
  const [command, answer] = [operationCodec.decode(operation), operationReplyCodec.decode(reply)];
  return E.isLeft(command) || E.isLeft(answer) ? undefined : [command.right, answer.right];
};

/** The versions of one run. */
export class KeyVersions {
  /** How often the run reached each coverage goal. */
  readonly counts = { 'key version issued': 0, 'unchanged version accepted': 0, 'changed version refused': 0 };
  /** The first wrong reply. */
  defect: VersionDefect | undefined;
  readonly #remembered: ExpectedVersion[] = [];
  /** By key, the version that was issued since its last change. */
  readonly #current = new Map<string, number>();
  readonly #issued = new Set<number>();
  readonly #endsAtMs = new Map<string, number>();

  /**
   * Mixes `versions` and `allIf` commands into the generator `next`. Some are sent before the switch to protocol
   * version 2, and must be refused.
   */
  mixedInto(next: (random: Random) => Uint8Array, keys: readonly Uint8Array[]): (random: Random) => Uint8Array {
    return (random) => (random.chance(versionShare) ? operationCodec.encode(this.#draw(random, keys)) : next(random));
  }

  /** Remembers the versions in a reply, for use in later `allIf` commands. */
  answered(operation: Uint8Array, reply: Uint8Array): void {
    const [command, answer] = decoded(operation, reply) ?? [];
    if (command?.tag !== 'versions' || answer?.tag !== 'versions') return;
    for (const [i, key] of command.keys.entries()) this.#remembered.push({ key, version: answer.versions[i] ?? 0 });
    this.#remembered.splice(0, this.#remembered.length - rememberedMax);
  }

  /** The log executed an operation at `timeMs`. `isSwitched` means that protocol version 2 or later was active. */
  executed(operation: Uint8Array, reply: Uint8Array, timeMs: number, isSwitched: boolean): void {
    const [command, answer] = decoded(operation, reply) ?? [];
    if (command === undefined || answer === undefined) return;
    for (const [key, endsAtMs] of this.#endsAtMs) if (endsAtMs <= timeMs) this.#changed(key, Infinity);
    if (command.tag === 'versions' || command.tag === 'allIf') {
      if (isSwitched === (answer.tag === 'refused'))
        this.#found('key versions are served exactly from the switch on', { isSwitched, reply: answer.tag });
      if (command.tag === 'versions' && answer.tag === 'versions') this.#judgeIssue(command.keys, answer.versions);
      if (command.tag === 'allIf' && answer.tag === 'all' && command.expected.length === 0)
        this.#judgeCommit(command.versions, answer.replies !== null);
    }
    if ('key' in command) this.#follow(command, answer, timeMs);
    else if ('commands' in command && answer.tag === 'all')
      for (const [i, one] of (answer.replies ?? []).entries())
        this.#follow(command.commands[i] as KvKeyCommand, one, timeMs);
  }

  #draw(random: Random, keys: readonly Uint8Array[]): KvOperation {
    const key = random.pick(keys);
    if (this.#remembered.length === 0 || random.chance(0.5))
      return { tag: 'versions', keys: random.chance(0.7) ? [key] : [key, random.pick(keys)] };
    const versions = Array.from({ length: random.pick([1, 1, 2]) }, () => random.pick(this.#remembered));
    return { tag: 'allIf', versions, expected: [], commands: [{ tag: 'increment', key, by: 1 }] };
  }

  #judgeIssue(keys: readonly Uint8Array[], versions: readonly number[]): void {
    for (const [i, key] of keys.map(textIn).entries()) {
      const version = versions[i] ?? -1;
      const current = this.#current.get(key);
      if (current === version) continue;
      if (current !== undefined) this.#found('an unchanged key keeps its version', { key, version, current });
      if (this.#issued.has(version)) this.#found('a key has a new version after every change', { key, version });
      this.#current.set(key, version);
      this.#issued.add(version);
      this.counts['key version issued']++;
    }
  }

  #judgeCommit(versions: readonly ExpectedVersion[], committed: boolean): void {
    const stale = versions.filter(({ key, version }) => this.#current.get(textIn(key)) !== version);
    this.counts[committed ? 'unchanged version accepted' : 'changed version refused']++;
    if (committed === (stale.length === 0)) return;
    this.#found('a transaction commits exactly if none of its watched keys has changed', {
      committed,
      versions,
      stale,
    });
  }

  #follow(command: KvKeyCommand, answer: KvOperationReply, timeMs: number): void {
    const isWritten = answer.tag === 'done' ? answer.done : answer.tag === 'number' || answer.tag === 'sum';
    if (!isWritten || (command.tag === 'overwrite' && command.value.length === 0)) return;
    const key = textIn(command.key);
    const before = this.#endsAtMs.get(key) ?? Infinity;
    let endsAtMs = answer.tag === 'done' ? Infinity : before;
    if (command.tag === 'setWithTtl' && command.ttlMs === null) endsAtMs = before;
    else if ('ttlMs' in command && command.ttlMs !== null) endsAtMs = timeMs + command.ttlMs;
    this.#changed(key, endsAtMs);
  }

  #changed(key: string, endsAtMs: number): void {
    this.#current.delete(key);
    this.#endsAtMs.set(key, endsAtMs);
  }

  #found(rule: string, evidence: VersionDefect['evidence']): void {
    this.defect ??= { rule, evidence };
  }
}
