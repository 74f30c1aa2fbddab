/** Executes single-key commands, transactions and scans on the keys that a host owns. */

import { Budget, overBudget, positionsByKey } from '../../../src/key-value/budget.js';
import { outOfMemory } from '../../../src/key-value/quota.js';
import {
  budgetVersion,
  bytesOfKey,
  chargesAt,
  isTogether,
  type KeyWrite,
  type Outcome,
  type Read,
  type ReadOutcome,
  type Together,
  textOfKey,
  type ValueOutcome,
  type ValueRead,
  versionsIn,
  type Write,
  type WriteOutcome,
  wireMax,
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

const apart: Outcome = { tag: 'failed', error: 'KEYS_APART' };

/** The keys of this host. */
export class OwnedKeys {
  readonly #cluster: Cluster;
  readonly #keys: Keys;
  readonly #executor: Executor;
  #listedBytes = 0;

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
    if (command.tag === 'readAll') return this.#readAll(command.reads);
    return command.tag === 'keys' ? this.#from(key, command.count) : this.#executor.read(command, key);
  }

  /** The bytes that all commands so far have copied or read. */
  get workBytes(): number {
    return this.#executor.workBytes + this.#keys.memory.triedBytes + this.#listedBytes;
  }

  /** Executes a write under a protocol version. `key` is as in `read`. */
  write(command: Write, key: string, version: number): WriteOutcome {
    if (isTogether(command)) return this.#together(command, version);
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
    for (const { length } of keys) this.#listedBytes += length;
    for (const key of over) ttls.remove(key);
    return { tag: 'keys', keys, next: next === null ? null : bytesOfKey(next) };
  }

  #readAll(reads: readonly ValueRead[]): Outcome {
    const { map, loads } = this.#keys;
    const keys = reads.map(({ key }) => textOfKey(key));
    for (const key of keys) if (map.hostAt(map.positionOf(key)) !== this.#cluster.myIndex) return apart;
    const outcomes: ValueOutcome[] = [];
    let room = wireMax.readAllBytes;
    for (const [i, key] of keys.entries()) {
      const found = this.#executor.read(reads[i] as ValueRead, key) as ValueOutcome;
      if (found.tag === 'value' && found.value !== null) room -= found.value.length;
      outcomes.push(found);
    }
    if (room < 0) return { tag: 'failed', error: 'OUT_OF_RANGE' };
    // The request itself was already counted once.
    for (const key of keys.slice(1)) loads.count(key);
    return { tag: 'all', outcomes };
  }

  /** Executes all commands, or none if a key is not owned, a condition fails, or a limit would be exceeded. */
  #together(command: Together, version: number): WriteOutcome {
    const { expected, commands } = command;
    const { ttls, versions, map, loads, memory } = this.#keys;
    const keys = [...commands, ...expected, ...versionsIn(command)].map(({ key }) => textOfKey(key));
    if (keys.some((key) => map.hostAt(map.positionOf(key)) !== this.#cluster.myIndex))
      return { tag: 'failed', error: 'KEYS_APART' };
    for (const key of keys) ttls.settle(key);
    const done =
      expected.every(({ value }, i) => this.#executor.holds(keys[commands.length + i] as string, value)) &&
      versionsIn(command).every(({ key, version }) => versions.entries.get(textOfKey(key)) === version);
    if (!done) return { tag: 'done', done };
    const isCostly = memory.exceedBudget(commands, chargesAt(version));
    if (isCostly && version >= budgetVersion) return overBudget;
    if (!memory.allows(commands)) return outOfMemory(command);
    // Without a budget, a transaction could build many times the quota before it deletes those values again.
    const ordered = isCostly
      ? [...positionsByKey(commands).values()].flat().map((i) => commands[i] as KeyWrite)
      : commands;
    const outcomes: WriteOutcome[] = [];
    this.#executor.writeAll(ordered, new Budget(Infinity), outcomes);
    // The request itself was already counted once.
    for (let i = 1; i < keys.length; i++) loads.count(keys[i] as string);
    if (command.tag !== 'togetherCounted') return { tag: 'done', done };
    return { tag: 'number', number: outcomes.filter((one) => one.tag === 'done' && one.done).length };
  }
}
