/** One simulated Redis connection. It sends a pipeline, waits for all its replies, and pauses. */
import type { Random } from '../../platform/random.js';
import { RedisCommands } from './commands.js';
import { type Operation, outcomeOf } from './history.js';
import type { Scope } from './key-commands.js';
import { MemorySocket, type Peer } from './memory-socket.js';
import type { SimulatedLoop } from './simulated-loop.js';
import { encodeInline, encodeWords, parseReply, type Resp, type Words } from './wire.js';

/** A connection's view of its group. */
export interface ClientParts {
  readonly scope: Scope;
  readonly random: Random;
  readonly loop: SimulatedLoop;
  /** Numbers the group's sends and replies. */
  readonly nextEvent: () => number;
  /** Called before each pipeline. If it returns false, the connection reads all keys and closes. */
  readonly goesOn: () => boolean;
  readonly onClose: () => void;
  readonly fail: (rule: string, evidence: Record<string, unknown>) => void;
}

const malformed = ['*a\r\n', '*99999999\r\n', '*1\r\n+a\r\n', '*1\r\n$-1\r\n', '*1\r\n$9999999999\r\n', 'get "a\r\n'];

/** Pauses end at multiples of this, so that connections often send in the same turn and share requests. */
const pauseUnitMs = 4;

/** A refusal takes no host step, so clients that did not back off would spend a whole outage on them. */
const outagePauseMs = 400;

/** A client that records its commands and their replies for the search. */
export class RedisClient implements Peer {
  readonly operations: Operation[] = [];
  readonly socket: MemorySocket;
  /** Whether the gateway may close the connection without answering everything. */
  mayBeCut = false;
  isClosed = false;
  /** Whether a reply has left an outcome unknown. */
  isInDoubt = false;
  readonly #parts: ClientParts;
  readonly #commands: RedisCommands;
  readonly #depthMax: number;
  /** A transaction may span several pipelines. */
  readonly #unsent: Words[];
  readonly #scanned = new Set<Resp>();
  #answered = 0;
  #input = '';
  #isClosing = false;
  #finalReads = 0;
  #backOffMs = 0;

  constructor(parts: ClientParts, name: string) {
    const { random, scope, loop } = parts;
    this.#parts = parts;
    this.#commands = new RedisCommands(random, scope, name);
    this.#depthMax = scope.hasBursts ? 12 : random.pick(scope.isContended ? [1, 4, 8] : [1, 8, 40, 40]);
    this.#unsent = [...this.#commands.login()];
    this.socket = new MemorySocket(loop, random, this);
    this.#pause();
  }

  /** The oldest command without a reply. */
  get pending(): Operation | undefined {
    return this.operations[this.#answered];
  }

  onData(text: string): void {
    this.#input += text;
    for (let parsed = parseReply(this.#input); parsed !== undefined; parsed = parseReply(this.#input)) {
      this.#input = this.#input.slice(parsed.end);
      this.#onReply(parsed.reply);
    }
  }

  onClose(): void {
    this.isClosed = true;
    if (!this.mayBeCut && (this.pending !== undefined || !this.#isClosing))
      this.#parts.fail('the Redis gateway closes a connection only on request, and after its last reply', {
        command: (this.pending ?? this.operations.at(-1))?.words,
      });
    this.#parts.onClose();
  }

  #onReply(page: Resp): void {
    const { pending } = this;
    if (pending === undefined) {
      this.#parts.fail('the Redis gateway sends one reply for each command', { extra: page });
      return;
    }
    pending.reply = pending.words[0] === 'scan' ? this.#scan(pending.words, page) : page;
    if (pending.reply === undefined) return;
    pending.answered = this.#parts.nextEvent();
    this.isInDoubt ||= outcomeOf(pending) === 'unknown';
    if (typeof page === 'string' && page.startsWith('-CLUSTERDOWN')) this.#backOffMs = outagePauseMs;
    this.#scanned.clear();
    if (++this.#answered === this.operations.length) this.#pause();
  }

  /** Asks for the next page, or returns all of them as one reply. */
  #scan(words: Words, page: Resp): Resp | undefined {
    const [type, cursor, keys] = page;
    if (type !== '*' || typeof cursor !== 'string' || !Array.isArray(keys)) return page;
    for (const key of keys) this.#scanned.add(key);
    if (cursor === '$0') return [type, cursor, [...this.#scanned]];
    this.socket.send(encodeWords(words.with(1, cursor.slice(1))));
    return undefined;
  }

  #pause(): void {
    const { loop, random } = this.#parts;
    const units = this.#finalReads > 0 && this.isInDoubt ? 10 : random.pick([1, 1, 1, 3]);
    loop.setTimeout(() => this.#act(), this.#backOffMs + units * pauseUnitMs - (loop.nowMs() % pauseUnitMs));
    this.#backOffMs = 0;
  }

  #act(): void {
    const { random, goesOn, scope } = this.#parts;
    if (this.#isClosing || this.socket.destroyed) return;
    if (!goesOn()) {
      this.#finish();
      return;
    }
    const depth = random.int(scope.hasBursts ? 6 : 1, this.#depthMax);
    while (this.#unsent.length < depth) this.#unsent.push(...this.#commands.next());
    const afterScan = this.#unsent.slice(0, depth).findIndex(([name]) => name === 'scan') + 1;
    this.#send(this.#unsent.splice(0, afterScan || depth));
    if (afterScan === 0 && random.chance(0.04)) this.#hangUp();
  }

  /**
   * Reads all keys, and closes the connection on a later call. After an unknown outcome the keys are read twice, to
   * check that the write does not take effect once the store has answered a later command. Such a connection skips
   * RESET: the gateway answers RESET without the store, so that reply would not show that the write has ended.
   */
  #finish(): void {
    const isFirst = this.#finalReads++ === 0;
    const reset = this.isInDoubt ? [] : [['reset'], ...this.#commands.login()];
    if (isFirst || (this.isInDoubt && this.#finalReads === 2)) this.#send([...reset, ...this.#commands.readAll()]);
    else {
      this.#isClosing = true;
      this.socket.send('', true);
    }
  }

  #record(words: Words): void {
    const { loop, nextEvent } = this.#parts;
    this.operations.push({ words, dateMs: loop.dateMs(), sent: nextEvent(), answered: Infinity, reply: undefined });
  }

  #send(pipeline: readonly Words[]): void {
    const { random } = this.#parts;
    for (const words of pipeline) {
      this.#record(words);
      if (random.chance(0.02)) this.socket.send(random.pick(['\r\n', '*0\r\n', '*-1\r\n']));
      const isInline = random.chance(0.1) && words.every(({ length }) => length < 1000);
      this.socket.send(isInline ? encodeInline(words) : encodeWords(words));
    }
  }

  /** Ends the connection, perhaps inside a transaction. The gateway must not execute the SET that follows the end. */
  #hangUp(): void {
    const { random, loop, scope } = this.#parts;
    const ignored = encodeWords(['set', random.pick(scope.keys), 'after the end']);
    const way = random.pick(['quit', 'malformed', 'half close', 'http', 'reset']);
    this.#isClosing = true;
    if (way === 'half close') this.socket.send(ignored.slice(0, random.int(0, ignored.length - 3)), true);
    else if (way === 'quit' || way === 'malformed') {
      this.#record(way === 'quit' ? [way] : []);
      this.socket.send((way === 'quit' ? encodeWords([way]) : random.pick(malformed)) + ignored);
    } else {
      this.mayBeCut = true;
      if (way === 'http') this.socket.send(`POST / HTTP/1.1\r\n\r\n${ignored}`);
      else loop.setTimeout(() => this.socket.destroy(), random.int(1, 3));
    }
  }
}
