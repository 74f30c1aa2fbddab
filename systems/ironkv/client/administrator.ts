/**
 * The admin client. It sends from a configured administrator address, and polls until a move is done (README.md, "What
 * clients add").
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { askAll } from '../../../src/client/ask-all.js';
import { monotonicNowMs } from '../../../src/host/real-time.js';
import type { Transport } from '../../../src/network/transport.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import {
  type KvMessage,
  kvCodec,
  type MemberVerdict,
  type Message,
  type ShardRefusal,
  type ShardVerdict,
} from '../shared/messages.js';
import { covers, type OwnedPart, ownedParts, silentHosts } from './coverage.js';
import { cutBy } from './cut-tags.js';
import { addressingIn, type WithGroups } from './groups.js';
import { type ClientOptions, openClientTransport } from './port.js';
import { doesAnswer, type HostStatus, statusOver } from './status.js';

/** How an administrator reaches a cluster. */
export interface AdministratorOptions extends ClientOptions {
  /** The addresses that may send admin commands, as in the cluster configuration. */
  readonly administrators: readonly EndPoint[];
  /** Names a host in error messages. The default is its address, or its group's name. */
  readonly nameOf?: (host: EndPoint) => string;
}

/** Why a range was not moved completely. Parts that have already moved are not rolled back. */
export type ShardError =
  | { readonly tag: 'Refused'; readonly reason: ShardRefusal; readonly message: string }
  /** The recipient did not answer, so no further moves to it were started. */
  | { readonly tag: 'RecipientSilent'; readonly message: string }
  | { readonly tag: 'Timeout'; readonly message: string };

/** A completed move. `orders` counts the commands that hosts completed: 0 if the recipient already owned the range. */
export interface ShardDone {
  readonly orders: number;
}

/** The range `[lo, hi)` to move, unbounded if `hi` is null, and the recipient's address. */
export interface ShardOrder {
  readonly lo: Uint8Array;
  readonly hi: Uint8Array | null;
  readonly recipient: EndPoint;
  /** If set, only the keys of this host move. The rest of the range stays with its owners. */
  readonly owner?: EndPoint;
}

const answerTimeoutMs = 1000;
/** How long to wait for a recipient group. It covers several elections, so a longer silence suggests a lost quorum. */
const quorumTimeoutMs = 5000;
/** How long a cancelled move waits for the start of a tag to return. The move back continues afterwards. */
const joinTimeoutMs = 10_000;
const pollMsMin = 10;
const pollMsMax = 250;

const words: Readonly<Record<ShardRefusal, string>> = {
  NOT_ADMINISTRATOR: 'the host\'s configuration does not list this address under "administrators"',
  BAD_RANGE: 'a bound is too long, or the lower bound is not below the upper one',
  UNKNOWN_HOST: 'the recipient is not a host of the cluster',
  HAS_LEFT: 'the recipient is leaving the cluster, or has left it',
  TAKEN_BACK: 'the recipient reached its memory quota, or an administrator took the range back during the move',
  SAME_HOST: 'the recipient already owns the range',
  NOT_OWNER: 'the host does not own the whole range',
  ALREADY_MOVING: 'part of the range is already being moved',
  TOO_MANY_MOVES: 'the host has reached its limit of concurrent moves (movesMax)',
};

const refused = (reason: ShardRefusal): ShardError => ({
  tag: 'Refused',
  reason,
  message: `${reason}: ${words[reason]}`,
});

/** Transient refusals, which are worth retrying. */
const passing: ReadonlySet<ShardVerdict> = new Set(['NOT_OWNER', 'ALREADY_MOVING', 'TOO_MANY_MOVES']);

/** The result of an admin command; `silent` if the host never replied. */
type OrderEnd = ShardVerdict | 'silent';

const silence = (host: string): string =>
  `${host} does not answer the command: either it has stopped, or this machine's clock has gone back since an earlier command from this address`;

/** The progress of moving one range. */
interface Progress {
  /** The number of commands sent. `done` counts those that completed. */
  given: number;
  done: number;
  /** Whether a host accepted any command. */
  takenOn: boolean;
  /** Whether a command accepted in this round is still in progress. */
  waiting: boolean;
  /** The last known reason why the move is incomplete. */
  last: string;
}

const defaultName = (host: EndPoint): string => groupNameOf(host) ?? host;

/** An admin client with its own socket. It sends one command at a time. */
export class Administrator {
  readonly #transport: Transport<KvMessage>;
  readonly #hosts: readonly EndPoint[];
  /** Names a host in error messages. */
  readonly nameOf: (host: EndPoint) => string;
  #lastSeqno = 0;

  private constructor(transport: Transport<KvMessage>, { hosts, nameOf = defaultName }: AdministratorOptions) {
    this.#transport = transport;
    this.#hosts = hosts;
    this.nameOf = nameOf;
  }

  /** Binds to the first administrator address that is free on this machine. `Left` explains a failure. */
  static async open(
    given: AdministratorOptions | WithGroups<AdministratorOptions>,
  ): Promise<E.Either<string, Administrator>> {
    const options = { ...given, ...addressingIn(given) };
    const { administrators } = options;
    if (administrators.length === 0) {
      return E.left(
        'the cluster configuration has no administrators. Add an address of this machine under "administrators"',
      );
    }
    const reasons: string[] = [];
    for (const me of administrators) {
      const transport = await openClientTransport(options, me);
      if (E.isRight(transport)) return E.right(new Administrator(transport.right, options));
      reasons.push(transport.left);
    }
    return E.left(`no address under "administrators" is available on this machine: ${reasons.join('; ')}`);
  }

  /** The source address of this client's commands. */
  get me(): EndPoint {
    return this.#transport.me;
  }

  /** The status of every host. */
  status(timeoutMs: number = answerTimeoutMs): Promise<readonly HostStatus[]> {
    return statusOver(this.#transport, this.#hosts, timeoutMs);
  }

  /**
   * Moves the range and waits until the recipient owns all of it. No move starts while the recipient is silent, because
   * pieces sent to a dead host are unavailable until taken back. After a timeout, accepted moves continue, and the call
   * can be repeated. If the move is taken back inside a tag, the start of that tag returns to the sender.
   */
  shard(order: ShardOrder, timeoutMs: number): Promise<E.Either<ShardError, ShardDone>> {
    return this.#shard(order, timeoutMs, true);
  }

  async #shard(order: ShardOrder, timeoutMs: number, joinsTags: boolean): Promise<E.Either<ShardError, ShardDone>> {
    const { recipient } = order;
    const mustMove = (owner: EndPoint | undefined): boolean => owner !== recipient && owner === (order.owner ?? owner);
    const [lo, hi] = [textOfKey(order.lo), order.hi === null ? null : textOfKey(order.hi)];
    if (hi !== null && lo >= hi) return E.left(refused('BAD_RANGE'));
    const deadlineMs = monotonicNowMs() + timeoutMs;
    const progress: Progress = { given: 0, done: 0, takenOn: false, waiting: false, last: 'no host answered' };
    for (let waitMs = pollMsMin; ; waitMs = Math.min(2 * waitMs, pollMsMax)) {
      const statuses = await this.status();
      const taker = statuses.find(({ address }) => address === recipient);
      if (taker === undefined) return E.left(refused('UNKNOWN_HOST'));
      if (taker.standing === 'left') return E.left(refused('HAS_LEFT'));
      const parts = ownedParts(statuses, lo, hi);
      const foreign = parts.filter(({ owner }) => mustMove(statuses[owner]?.address));
      if (foreign.length === 0 && covers(parts, lo, hi)) return E.right({ orders: progress.done });
      progress.waiting = false;
      if (foreign.length > 0) progress.last = 'moving';
      else if (statuses.some(({ answer }) => answer !== undefined)) progress.last = this.#withNobody(statuses);
      for (const part of foreign) {
        // Probe the recipient before each command, because it may have crashed since its last reply.
        const isFirstToGroup = progress.given === 0 && groupNameOf(recipient) !== undefined;
        const untilMs = isFirstToGroup ? Math.min(deadlineMs, monotonicNowMs() + quorumTimeoutMs) : deadlineMs;
        if (!(await this.#answers(recipient, untilMs))) {
          return E.left({ tag: 'RecipientSilent', message: this.#silentRecipient(recipient, timeoutMs, progress) });
        }
        const reason = await this.#orderPart(statuses[part.owner]?.address, part, recipient, { deadlineMs, progress });
        if (reason === 'TAKEN_BACK' && joinsTags)
          await this.#joinCutTag(
            statuses[part.owner]?.address,
            recipient,
            part.hi === null ? null : bytesOfKey(part.hi),
          );
        if (reason !== undefined) return E.left(refused(reason));
        if (monotonicNowMs() >= deadlineMs) break;
      }
      if (monotonicNowMs() >= deadlineMs) return E.left(await this.#timeout(recipient, timeoutMs, progress));
      await sleep(waitMs);
    }
  }

  /**
   * Asks every reachable host to cancel its moves to `recipient` and take back the unacknowledged pieces. Returns how
   * many hosts confirmed. This is safe whether the recipient is dead or alive. A live one returns the start of a tag
   * that it has received only in part.
   */
  async takeBack(recipient: EndPoint): Promise<number> {
    const statuses = await this.status();
    const answering = statuses.filter(({ address, answer }) => answer && address !== recipient);
    const seqno = this.#nextSeqno();
    const answers = await askAll<KvMessage, ShardVerdict>(this.#transport, kvCodec, {
      targets: answering.map(({ address }) => address),
      message: { tag: 'takeBack', seqno, recipient },
      answerIn: (m) => (m.tag === 'shardReply' && m.seqno === seqno ? m.verdict : undefined),
      timeoutMs: answerTimeoutMs,
    });
    for (const { address, answer } of answering)
      for (const move of answer?.moves ?? [])
        if (statuses[move.recipient]?.address === recipient) await this.#joinCutTag(address, recipient, move.hi);
    return [...answers.values()].filter((verdict) => verdict === 'done').length;
  }

  /**
   * Undoes the cut that a cancelled move of keys below `hi` has made inside a tag. If that fails, `rebalance` does it.
   */
  async #joinCutTag(sender: EndPoint | undefined, recipient: EndPoint, hi: Uint8Array | null): Promise<void> {
    const statuses = await this.status();
    const from = statuses.find(({ address }) => address === sender);
    const to = statuses.findIndex(({ address, answer }) => address === recipient && answer !== undefined);
    const cut = from === undefined || to < 0 ? undefined : cutBy(from, to, hi);
    if (from === undefined || cut === undefined) return;
    const order = { lo: bytesOfKey(cut.prefix), hi: bytesOfKey(cut.bound), owner: recipient, recipient: from.address };
    await this.#shard(order, joinTimeoutMs, false);
  }

  /**
   * Requests that a host join or leave. Only the keeper, the owner of the empty key, can accept the change. Returns its
   * verdict, `NOT_KEEPER` if only other hosts reply, or `undefined` if no host does.
   */
  async member(order: Omit<Message<'member'>, 'tag'>): Promise<MemberVerdict | undefined> {
    const { host, change } = order;
    const answering = (await this.status()).filter(({ answer }) => answer !== undefined);
    const answers = await askAll<KvMessage, MemberVerdict>(this.#transport, kvCodec, {
      targets: answering.map(({ address }) => address),
      message: { tag: 'member', ...order },
      answerIn: (m) => (m.tag === 'memberReply' && m.host === host && m.change === change ? m.verdict : undefined),
      timeoutMs: answerTimeoutMs,
    });
    const verdicts = [...answers.values()];
    return verdicts.find((verdict) => verdict !== 'NOT_KEEPER') ?? verdicts[0];
  }

  /** Closes the socket. */
  close(): Promise<void> {
    return this.#transport.close();
  }

  #withNobody(statuses: readonly HostStatus[]): string {
    const silent = silentHosts(statuses)
      .flatMap((host) => statuses[host]?.address ?? [])
      .map(this.nameOf);
    const where = 'no reachable host owns part of the range';
    return silent.length === 0
      ? `${where}: it is in transit, or lost`
      : `${where}; no answer from ${silent.join(', ')}`;
  }

  /** Whether the host answers by the deadline. It always gets at least `answerTimeoutMs`. */
  #answers(host: EndPoint, deadlineMs: number): Promise<boolean> {
    return doesAnswer(this.#transport, host, Math.max(answerTimeoutMs, deadlineMs - monotonicNowMs()));
  }

  #silentRecipient(recipient: EndPoint, timeoutMs: number, { given }: Progress): string {
    const what = given === 0 ? 'nothing was moved' : 'no further moves were started';
    const group = groupNameOf(recipient);
    if (group !== undefined)
      return `RECIPIENT_SILENT: group ${group} has no quorum, so ${what}; start a majority of its nodes and retry`;
    return `RECIPIENT_SILENT: ${this.nameOf(recipient)} did not answer within ${timeoutMs} ms, so ${what}. Retry once it answers, or choose another host if it is permanently down`;
  }

  async #timeout(recipient: EndPoint, timeoutMs: number, progress: Progress): Promise<ShardError> {
    const { takenOn, waiting, last } = progress;
    const notMoved = `the range was not moved within ${timeoutMs} ms`;
    if (waiting && !(await this.#answers(recipient, 0))) {
      const name = this.nameOf(recipient);
      const message = `${notMoved}: ${name} has stopped answering, and the keys already sent to it are unavailable; the move resumes once it answers`;
      return { tag: 'Timeout', message };
    }
    return {
      tag: 'Timeout',
      message: `${notMoved} (${last})${takenOn ? '; the moves that hosts have accepted continue' : ''}`,
    };
  }

  /** Requests the move of one part, and updates `progress`. Returns the reason for a permanent refusal, if any. */
  async #orderPart(
    owner: EndPoint | undefined,
    part: OwnedPart,
    recipient: EndPoint,
    { deadlineMs, progress }: { readonly deadlineMs: number; readonly progress: Progress },
  ): Promise<ShardRefusal | undefined> {
    if (owner === undefined) throw new Error(`there is no host ${part.owner}`);
    progress.given++;
    const end = await this.#orderUntilDone(owner, part, recipient, deadlineMs);
    progress.takenOn ||= end === 'moving' || end === 'done';
    progress.waiting ||= end === 'moving';
    if (end === 'done') progress.done++;
    else if (end === 'silent') progress.last = silence(this.nameOf(owner));
    else if (end !== 'moving' && !passing.has(end)) return end;
    else progress.last = end;
    return undefined;
  }

  /** Repeats a command with the same seqno until it is done, refused or unanswered, or the deadline passes. */
  async #orderUntilDone(
    owner: EndPoint,
    { lo, hi }: OwnedPart,
    recipient: EndPoint,
    deadlineMs: number,
  ): Promise<OrderEnd> {
    const seqno = this.#nextSeqno();
    const message = {
      tag: 'shard',
      seqno,
      lo: bytesOfKey(lo),
      hi: hi === null ? null : bytesOfKey(hi),
      recipient,
    } as const;
    let last: OrderEnd = 'silent';
    for (let waitMs = pollMsMin; ; waitMs = Math.min(2 * waitMs, pollMsMax)) {
      const answers = await askAll<KvMessage, ShardVerdict>(this.#transport, kvCodec, {
        targets: [owner],
        message,
        answerIn: (m) => (m.tag === 'shardReply' && m.seqno === seqno ? m.verdict : undefined),
        timeoutMs: answerTimeoutMs,
      });
      const answer = answers.get(owner);
      last = answer ?? last;
      // A silent owner may have finished the move and left. The caller's next status shows the current owner.
      if (answer !== 'moving' || monotonicNowMs() >= deadlineMs) return last;
      await sleep(waitMs);
    }
  }

  // Seqnos are microsecond timestamps, so that a later process at the same address starts higher.
  #nextSeqno(): number {
    this.#lastSeqno = Math.max(Date.now() * 1000, this.#lastSeqno + 1);
    return this.#lastSeqno;
  }
}
