/**
 * A node's side of a consistent cut (cluster-cut.ts). The node freezes its files, and takes no step until the backup
 * command has heard the same of all nodes.
 */
import { randomInt } from 'node:crypto';
import type { EndPoint } from '../../spec/endpoint.js';
import { type CopyMessage, pauseMsMax } from './copy-messages.js';
import { type CopySource, FrozenFiles, frozenLog } from './frozen-files.js';

/** What a cut needs of its node. */
export interface PausableNode {
  /** Writes all steps so far to the WAL file, and pauses the node. The result resumes it. See `Node.pause`. */
  pause(): () => boolean;
  /** See `logSnapshotOf`. */
  log(directory: string): Buffer | undefined;
}

interface Cut {
  readonly source: EndPoint;
  readonly nonce: number;
  readonly token: number;
  readonly expiry: NodeJS.Timeout;
  resume?: () => boolean;
  /** Set once the pause has ended: whether it lasted until the command ended it, and the node took no step. */
  wasStill?: boolean;
  /** A copy takes these over. */
  files?: CopySource | undefined;
  log?: CopySource | undefined;
}

/** A cut keeps deleted files on the disk, so the oldest of too many ends, and so does an abandoned one. */
const cutsMax = 8;
const idleMsMax = 60_000;

/** The cuts of one node. The caller checks that their sources may make backups. */
export class CutServer {
  readonly #directory: string;
  readonly #node: PausableNode;
  readonly #cuts = new Map<number, Cut>();

  constructor(directory: string, node: PausableNode) {
    this.#directory = directory;
    this.#node = node;
  }

  /** A repeated request keeps its cut from expiring. */
  prepare(source: EndPoint, nonce: number): CopyMessage {
    let cut = [...this.#cuts.values()].find((one) => one.source === source && one.nonce === nonce);
    if (cut === undefined) {
      const [oldest] = this.#cuts.keys();
      if (oldest !== undefined && this.#cuts.size >= cutsMax) this.#end(oldest);
      const token = randomInt(2 ** 47);
      cut = { source, nonce, token, expiry: setTimeout(() => this.#end(token), idleMsMax).unref() };
      this.#cuts.set(token, cut);
    }
    cut.expiry.refresh();
    return { tag: 'prepared', nonce, token: cut.token };
  }

  /** `undefined` unless `source` has prepared a cut with this token. Check it before `receive` and `take`. */
  nonceOf(source: EndPoint, token: number): number | undefined {
    const cut = this.#cuts.get(token);
    return cut?.source === source ? cut.nonce : undefined;
  }

  /** The answer to a message about a prepared cut, if it has one. Throws the system's errors. */
  receive(message: Extract<CopyMessage, { token: number }>): CopyMessage | undefined {
    const cut = this.#cuts.get(message.token);
    if (cut === undefined) return undefined;
    if (message.tag === 'close') this.#end(cut.token);
    if (message.tag === 'resume') return { tag: 'resumed', nonce: cut.nonce, wasStill: this.#resume(cut) };
    if (message.tag !== 'pause' || cut.wasStill !== undefined) return undefined;
    if (cut.resume === undefined) this.#pause(cut, message.wantsLog);
    return { tag: 'paused', nonce: cut.nonce };
  }

  /** Hands over the files of a cut, or its log if that is wanted and the node has one. The caller closes them. */
  take(token: number, wantsLog: boolean): CopySource | undefined {
    const cut = this.#cuts.get(token);
    if (cut === undefined) return undefined;
    const part = wantsLog && cut.log !== undefined ? 'log' : 'files';
    const taken = cut[part];
    cut[part] = undefined;
    return taken;
  }

  close(): void {
    for (const token of this.#cuts.keys()) this.#end(token);
  }

  #pause(cut: Cut, wantsLog: boolean): void {
    cut.resume = this.#node.pause();
    // The backup command may die before it resumes the node.
    setTimeout(() => this.#giveUp(cut), pauseMsMax).unref();
    try {
      cut.files = new FrozenFiles(this.#directory);
      const log = wantsLog ? this.#node.log(this.#directory) : undefined;
      cut.log = log && frozenLog(log);
    } catch (error) {
      this.#end(cut.token);
      throw error;
    }
  }

  /** The command may only have stalled. It could still pause another node, after this one has taken new writes. */
  #giveUp(cut: Cut): void {
    if (cut.wasStill !== undefined) return;
    this.#resume(cut);
    cut.wasStill = false;
  }

  #resume(cut: Cut): boolean {
    cut.wasStill ??= cut.resume?.() ?? false;
    return cut.wasStill;
  }

  #end(token: number): void {
    const cut = this.#cuts.get(token);
    if (cut === undefined) return;
    this.#cuts.delete(token);
    clearTimeout(cut.expiry);
    this.#resume(cut);
    cut.files?.close();
  }
}
