/**
 * A node's side of a backup: it lets an administrator copy its checkpoint and WAL (docs/backup.md).
 * It also gives a joining node the origin of a restored cluster (origin-copy.ts).
 */

import { randomInt } from 'node:crypto';
import { isSystemError } from '../../host/disk.js';
import { digestOfSettings } from '../../node/bootstrap/constants.js';
import { restoredFrom } from '../../node/storage/origin.js';
import { sendSignal } from '../../platform/signals.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { storedIdentity } from '../admin/access/initial-administrators.js';
import { isTrustedMachine, type Readers, type ReportTransport } from '../admin/reports/report-server.js';
import {
  type CopyMessage,
  chunkBytes,
  chunkPages,
  copyMessageIn,
  encodeCopyMessage,
  formerNamesMax,
  nameCharsMax,
  type OriginFacts,
  originPaddingBytes,
  paddingBytes,
  pageBytes,
  prefersLog,
  preparesCut,
} from './copy-messages.js';
import { CutServer, type PausableNode } from './cut-server.js';
import { readFormerNames } from './former-names.js';
import { type CopyKind, type CopySource, FrozenFiles, frozenLog } from './frozen-files.js';

interface Session {
  readonly kind: CopyKind;
  readonly source: EndPoint;
  readonly nonce: number;
  readonly token: number;
  readonly files: CopySource;
  readonly expiry: NodeJS.Timeout;
  /** The reads that wait for a later turn, oldest first, and how many this turn has answered. */
  readonly waiting: { readonly file: number; readonly chunk: number }[];
  answered: number;
}

/** A session keeps deleted files on the disk, so there are few, and an abandoned one ends. */
const sessionsMax = 4;
const idleMsMax = 60_000;

/**
 * A reader keeps up to 128 requests in flight. Answering them in one turn of the event loop would delay the node's
 * votes and heartbeats, and could cause an election. The reader repeats a request for which the queue had no room.
 */
const [readsPerTurn, waitingReadsMax] = [4, 256];

/** What a backup needs of its node. */
export interface CopiedNode extends PausableNode {
  /** Whether `log` would wait for the disk. The node then stays silent, and the client repeats its request. */
  isBusy(): boolean;
}

/** Answers `ironkeel snapshot save --config`, and joining nodes. */
export class CopyServer {
  readonly #transport: ReportTransport;
  readonly #readers: () => Readers;
  readonly #directory: string | undefined;
  readonly #node: CopiedNode | undefined;
  readonly #cuts: CutServer | undefined;
  readonly #sessions = new Map<number, Session>();
  #origin: OriginFacts | undefined;

  /** `directory` is `undefined` for a node in memory. */
  constructor(transport: ReportTransport, readers: () => Readers, directory: string | undefined, node?: CopiedNode) {
    this.#node = node;
    this.#cuts = directory === undefined || node === undefined ? undefined : new CutServer(directory, node);
    this.#transport = transport;
    this.#readers = readers;
    this.#directory = directory;
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not about backups. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = copyMessageIn(bytes);
    if (message?.tag === 'open' && message.padding.length === paddingBytes && !this.#awaitsLookup(source))
      this.#reportingErrors(source, message.nonce, () => {
        const [wish] = message.padding;
        const answer =
          wish === preparesCut && this.#cuts !== undefined && this.#objectionTo(source, 'open') === undefined
            ? this.#cuts.prepare(source, message.nonce)
            : this.#open(source, message.nonce, 'open', (directory) => this.#freeze(directory, wish === prefersLog));
        if (answer !== undefined) this.#send(source, answer);
      });
    if (message?.tag === 'askOrigin' && message.padding.length === originPaddingBytes)
      this.#reportingErrors(source, message.nonce, () => this.#describeOrigin(source, message.nonce));
    if (message?.tag === 'openOrigin' && message.padding.length === paddingBytes)
      this.#reportingErrors(source, message.nonce, () => {
        const answer = this.#open(source, message.nonce, 'openOrigin', (at) => new FrozenFiles(at, 'openOrigin'));
        // A refusal is final, but the node gets its turn after `member add`, or when a backup ends.
        if (answer?.tag === 'opened') this.#send(source, answer);
      });
    if (message?.tag === 'saved' && this.#objectionTo(source, 'open') === undefined) {
      sendSignal({ tag: 'backupSaved' });
      this.#send(source, { tag: 'noted', nonce: message.nonce });
    }
    if (message !== undefined && message.tag !== 'read' && 'token' in message) this.#forCut(source, message);
    if (message?.tag !== 'read' && message?.tag !== 'close') return message !== undefined;
    const session = this.#sessions.get(message.token);
    // The right is checked each time, because the address may have passed to another key.
    if (session?.source !== source || this.#objectionTo(source, session.kind) !== undefined) return true;
    if (message.tag === 'close') this.#end(session);
    else if (session.waiting.length < waitingReadsMax) {
      session.waiting.push(message);
      this.#answerReads(session);
    }
    return true;
  }

  close(): void {
    for (const session of this.#sessions.values()) this.#end(session);
    this.#cuts?.close();
  }

  #forCut(source: EndPoint, message: Extract<CopyMessage, { token: number }>): void {
    const cuts = this.#cuts;
    const nonce = cuts?.nonceOf(source, message.token);
    if (cuts === undefined || nonce === undefined || this.#objectionTo(source, 'open') !== undefined) return;
    this.#reportingErrors(source, nonce, () => {
      const answer =
        message.tag === 'openCut'
          ? this.#open(source, message.nonce, 'open', () => cuts.take(message.token, message.wantsLog))
          : cuts.receive(message);
      if (answer !== undefined) this.#send(source, answer);
    });
  }

  #freeze(directory: string, wantsLog: boolean): CopySource | undefined {
    if (wantsLog && this.#node?.isBusy() === true) return undefined;
    const log = wantsLog ? this.#node?.log(directory) : undefined;
    return log === undefined ? new FrozenFiles(directory) : frozenLog(log);
  }

  /** A refusal is final, so the node stays silent until it has resolved the names. The client repeats its request. */
  #awaitsLookup(source: EndPoint): boolean {
    const readers = this.#readers();
    return readers.keys === undefined && isTrustedMachine(readers, source) === undefined;
  }

  /** A node that has not joined yet stays silent, because its settings may not be the cluster's. */
  #describeOrigin(source: EndPoint, nonce: number): void {
    if (this.#origin === undefined) {
      const identity = storedIdentity(this.#directory);
      if (this.#directory === undefined || identity?.birth == null) return;
      const names = readFormerNames(this.#directory).filter((name) => Buffer.byteLength(name) <= nameCharsMax);
      this.#origin = {
        snapshots: restoredFrom(identity) ?? null,
        settings: digestOfSettings(identity.terms),
        formerNames: names.slice(0, formerNamesMax),
      };
    }
    this.#send(source, { tag: 'origin', nonce, ...this.#origin });
  }

  #objectionTo(source: EndPoint, kind: CopyKind): string | undefined {
    const { keys } = this.#readers();
    if (keys === undefined)
      return isTrustedMachine(this.#readers(), source)
        ? undefined
        : 'this machine is not listed under "administrators"';
    const key = this.#transport.keyHeardFrom(source);
    if (key !== undefined && kind === 'openOrigin' && keys.members.get(source) === key) return undefined;
    if (key !== undefined && (keys.administrators.keys.has(key) || keys.limits?.get(key) === 'backup'))
      return undefined;
    return 'a backup needs --key with a key that is listed under keys.administrators';
  }

  #open(
    source: EndPoint,
    nonce: number,
    kind: CopyKind,
    filesIn: (directory: string) => CopySource | undefined,
  ): CopyMessage | undefined {
    const refusal = (why: string): CopyMessage => ({ tag: 'refused', nonce, why });
    const objection = this.#objectionTo(source, kind);
    if (objection !== undefined) return refusal(objection);
    if (this.#directory === undefined) return refusal('a node that runs with --in-memory cannot be saved');
    let session = [...this.#sessions.values()].find((one) => one.source === source && one.nonce === nonce);
    if (session === undefined) {
      if (this.#sessions.size >= sessionsMax)
        return refusal(`${sessionsMax} other backups are running, so try again in a minute`);
      const files = filesIn(this.#directory);
      if (files === undefined) return undefined;
      const expiry = setTimeout(() => this.#end(session as Session), idleMsMax).unref();
      session = { kind, source, nonce, token: randomInt(2 ** 47), files, expiry, waiting: [], answered: 0 };
      this.#sessions.set(session.token, session);
    }
    return { tag: 'opened', nonce, token: session.token, listingBytes: session.files.listing.length };
  }

  #answerReads(session: Session): void {
    const { source, nonce, token, waiting } = session;
    while (session.answered < readsPerTurn && this.#sessions.has(token)) {
      const read = waiting.shift();
      if (read === undefined || this.#objectionTo(source, session.kind) !== undefined) return;
      if (session.answered++ === 0)
        setImmediate(() => {
          session.answered = 0;
          this.#answerReads(session);
        });
      this.#reportingErrors(source, nonce, () => this.#read(session, read.file, read.chunk));
    }
  }

  #read({ source, nonce, files, expiry }: Session, file: number, chunk: number): void {
    expiry.refresh();
    const all = files.read(file, chunk * chunkBytes, chunkBytes);
    for (let i = 0; i * pageBytes < all.length; i++) {
      const bytes = all.subarray(i * pageBytes, (i + 1) * pageBytes);
      this.#send(source, { tag: 'page', nonce, file, page: chunk * chunkPages + i, bytes });
    }
  }

  /** A backup that fails must not stop the node. */
  #reportingErrors(source: EndPoint, nonce: number, answer: () => void): void {
    try {
      answer();
    } catch (error) {
      if (!isSystemError(error)) throw error;
      this.#send(source, { tag: 'refused', nonce, why: `the data directory cannot be read (${error.code})` });
    }
  }

  #end({ token, files, expiry }: Session): void {
    clearTimeout(expiry);
    this.#sessions.delete(token);
    files.close();
  }

  #send(target: EndPoint, message: CopyMessage): void {
    this.#transport.sendAside(target, encodeCopyMessage(message));
  }
}
