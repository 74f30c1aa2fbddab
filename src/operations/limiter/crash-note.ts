/**
 * Tells a node's next process which call of users' code was running when this one ended. The file is never synced: the
 * page cache outlives a process, and no request causes a power failure. Losing it costs one more crash.
 */
import { closeSync, constants, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import * as t from 'io-ts';
import { privateFileMode } from '../../host/directories.js';
import type { AbortCause, LastCrash, UserCall } from '../../refinement/call-limiter.js';
import { E } from '../../spec/prelude.js';

const fileName = 'crash-note';

/** The watchdog thread writes the call to this file, before it kills a process whose main thread does not answer. */
const hangFileName = 'hang-note';

/** Bounds the file. A call that has dropped out costs its crashes again. */
const crashesMax = 32;

const causeCodec = t.union([t.literal('time'), t.literal('memory'), t.literal('exit'), t.literal('crash'), t.null]);

const callCodec = t.intersection([
  t.type({ key: t.string, name: t.string, kind: t.keyof({ request: null, timer: null, migration: null }) }),
  t.partial({ position: t.number, rehearsalKey: t.string }),
]);

const noteCodec = t.type({
  /** A null cause means that the process did not choose to end. */
  running: t.union([t.type({ call: callCodec, cause: causeCodec }), t.null]),
  /** By key, oldest first. A null cause marks a call during which a process has crashed only once. */
  crashes: t.array(t.tuple([t.string, causeCodec])),
});

type Note = t.TypeOf<typeof noteCodec>;

const noteAt = (path: string): Note | undefined => {
  const line = E.tryCatch((): unknown => JSON.parse(readFileSync(path, 'utf8').split('\n')[0] as string), String);
  const note = E.isRight(line) ? noteCodec.decode(line.right) : line;
  return note._tag === 'Right' ? note.right : undefined;
};

/** Reads and removes the watchdog's note. */
const takeHang = (path: string): Note['running'] => {
  const call = E.tryCatch((): unknown => JSON.parse(readFileSync(path, 'utf8')), String);
  if (E.isLeft(call)) return null;
  E.tryCatch(() => rmSync(path), String);
  return callCodec.is(call.right) ? { call: call.right, cause: 'time' } : null;
};

export class CrashNote {
  readonly lastCrash: LastCrash | undefined;
  readonly #path: string | undefined;
  readonly #hangPath: string;
  readonly #crashes: Map<string, AbortCause | null>;
  #file: number | undefined;

  /** Without a `directory`, nothing is kept. */
  constructor(directory: string | undefined) {
    this.#path = directory && join(directory, fileName);
    const note = this.#path === undefined ? undefined : noteAt(this.#path);
    this.#crashes = new Map(note?.crashes.slice(-crashesMax));
    this.#hangPath = directory === undefined ? '' : join(directory, hangFileName);
    const running = takeHang(this.#hangPath) ?? note?.running;
    if (!running) return;
    const { call } = running;
    // SIGKILL can strike during any call, so one crash proves nothing.
    const cause = running.cause ?? (this.#crashes.has(call.key) ? 'crash' : null);
    this.#crashes.delete(call.key);
    this.#crashes.set(call.key, cause);
    if (cause !== null && call.rehearsalKey !== undefined) this.#crashes.set(call.rehearsalKey, cause);
    this.lastCrash = { call, cause: cause ?? undefined };
    this.write(undefined);
  }

  /** The `PostedCall.note` of a call. */
  hangNoteOf({ key, name, kind }: UserCall): string {
    return `${this.#hangPath}\n${JSON.stringify({ key, name, kind })}`;
  }

  causeOf(key: string): AbortCause | undefined {
    return this.#crashes.get(key) ?? undefined;
  }

  isSuspect(key: string): boolean {
    return this.#crashes.size > 0 && this.#crashes.has(key);
  }

  /** Whether the last crash, which proved nothing, was in a call of the log that has not returned since. */
  awaitsRepetition(rehearsalKey: string): boolean {
    const call = this.lastCrash?.call;
    return call?.rehearsalKey === rehearsalKey && this.#crashes.get(call.key) === null;
  }

  /** Call it when a call has returned, and then `write`. */
  clear(key: string): void {
    this.#crashes.delete(key);
  }

  /** Notes the running call, or that there is none. `cause` says why this process is about to end. */
  write(call: UserCall | undefined, cause?: AbortCause): void {
    const path = this.#path;
    if (path === undefined) return;
    const running = call === undefined ? null : { call, cause: cause ?? null };
    const line = `${JSON.stringify({ running, crashes: [...this.#crashes] })}\n`;
    // A full disk must not fail the call. The WAL reports it.
    E.tryCatch(() => {
      this.#file ??= openSync(path, constants.O_WRONLY | constants.O_CREAT, privateFileMode);
      writeSync(this.#file, line, 0);
    }, String);
  }

  close(): void {
    const file = this.#file;
    this.#file = undefined;
    if (file === undefined) return;
    closeSync(file);
    if (this.#crashes.size === 0) E.tryCatch(() => rmSync(this.#path as string), String);
  }
}
