/** Executes single-key commands, transactions and scans on the keys that a host owns. */

import { outOfMemory } from '../../../src/key-value/quota.js';
import {
  bytesOfKey,
  isTogether,
  type KeyWrite,
  type Outcome,
  type Read,
  type ReadOutcome,
  type Together,
  textOfKey,
  versionsIn,
  type Write,
  type WriteOutcome,
} from '../shared/commands.js';
import type { Cluster } from './cluster.js';
import type { DelegationMap } from './delegation-map.js';
import type { Contents, Executor } from './executor.js';
import type { LoadSample } from './load-sample.js';
import type { Memory } from './memory.js';

/** The stored keys, with their ownership, load and memory quota. */
export interface Keys extends Contents {
  readonly map: DelegationMap;
  readonly loads: LoadSample;
  readonly memory: Memory;
}

/** The keys of this host. */
export class OwnedKeys {
  readonly #cluster: Cluster;
  readonly #keys: Keys;
  readonly #executor: Executor;

  constructor(cluster: Cluster, keys: Keys, executor: Executor) {
    this.#cluster = cluster;
    this.#keys = keys;
    this.#executor = executor;
  }

  /** Executes a read. `key` is the command's key as text, and the host must own it. */
  read(command: Read, key: string): Outcome {
    if (command.tag === 'version') {
      this.#keys.ttls.settle(key);
      return { tag: 'number', number: this.#keys.versions.of(key) };
    }
    return command.tag === 'keys' ? this.#from(key, command.count) : this.#executor.read(command, key);
  }

  /** Executes a write. `key` is as in `read`. */
  write(command: Write, key: string): WriteOutcome {
    if (isTogether(command)) return this.#together(command);
    return this.#keys.memory.allows([command]) ? this.#executor.write(command, key) : outOfMemory(command);
  }

  /** Lists up to `count` keys of the owned range, starting at `from`. Removes the expired keys that it passes. */
  #from(from: string, count: number): ReadOutcome {
    const { table, ttls, map } = this.#keys;
    const hi = map.hiAt(map.positionOf(from));
    const keys: Uint8Array[] = [];
    const over: string[] = [];
    let next = hi;
    for (const [key] of table.from(from)) {
      if (hi !== null && key >= hi) break;
      if (ttls.isOver(key)) over.push(key);
      else if (keys.length < count) keys.push(bytesOfKey(key));
      else {
        next = key;
        break;
      }
    }
    for (const key of over) ttls.remove(key);
    return { tag: 'keys', keys, next: next === null ? null : bytesOfKey(next) };
  }

  /** Executes all commands, or none if a key is not owned, a condition fails, or the quota would be exceeded. */
  #together(command: Together): WriteOutcome {
    const { expected, commands } = command;
    const { ttls, versions, map, loads } = this.#keys;
    const keys = [...commands, ...expected, ...versionsIn(command)].map(({ key }) => textOfKey(key));
    if (keys.some((key) => map.hostAt(map.positionOf(key)) !== this.#cluster.myIndex))
      return { tag: 'failed', error: 'KEYS_APART' };
    for (const key of keys) ttls.settle(key);
    const done =
      expected.every(({ value }, i) => this.#executor.holds(keys[commands.length + i] as string, value)) &&
      versionsIn(command).every(({ key, version }) => versions.entries.get(textOfKey(key)) === version);
    if (done && !this.#keys.memory.allows(commands)) return outOfMemory(command);
    for (let i = 0; done && i < keys.length; i++) {
      if (i < commands.length) this.#executor.write(commands[i] as KeyWrite, keys[i] as string);
      // The request itself was already counted once.
      if (i > 0) loads.count(keys[i] as string);
    }
    return { tag: 'done', done };
  }
}
