/** The host side of client input and output. */
import { PersistentMap } from '../../../../protocol/maps/persistent-map.js';
import { UndoLog } from '../../host/undo-log.js';
import { errorResult, expiredResult } from '../../shared/rejection.js';
import type { Access, ClientRequest, HostResource, ResourceIo } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import {
  type ClientsSettings,
  type ClientsState,
  expectResource,
  processKeyOf,
  type QueuedRequest,
  queueLengthMax,
  type RequestId,
  type Session,
  sessionsMax,
} from './settings.js';

export class ClientsHost implements HostResource<ClientsState> {
  readonly #settings: ClientsSettings;
  readonly #io: ResourceIo;
  readonly #undo = new UndoLog();
  #queue: QueuedRequest[] = [];
  #sessions: Session[] = [];
  #opened = 0;
  #evicted: ClientsState['evicted'];
  #serving = new Map<string, RequestId>();

  constructor(settings: ClientsSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#io = io;
  }

  read(access: Access): Data | undefined {
    expectResource(access.use, 'input');
    const request = this.#queue.shift();
    if (request === undefined) return undefined;
    this.#undo.add(() => this.#queue.unshift(request));
    if (this.#settings.keepsSessions)
      this.#serve(processKeyOf(access), { client: request.client, seqno: request.seqno });
    return request.value;
  }

  write(access: Access, output: Data): boolean {
    expectResource(access.use, 'output');
    if (this.#settings.keepsSessions) {
      this.#answer(processKeyOf(access), output);
      return true;
    }
    const addressed = this.#settings.replyIn(output);
    if (addressed !== undefined) this.#io.reply(addressed.client, addressed.seqno, addressed.reply);
    return true;
  }

  commit(): boolean {
    return this.#undo.commit();
  }

  abort(): void {
    this.#undo.abort();
  }

  request(request: ClientRequest): boolean {
    const { client, seqno } = request;
    const value = this.#settings.inputOf(request);
    if (value === undefined || this.#queue.length >= queueLengthMax || this.#hasExpired(request)) return false;
    const isNew = this.#settings.keepsSessions
      ? this.#begin(request)
      : !this.#queue.some((queued) => queued.seqno === seqno && queued.client === client);
    if (isNew) this.#queue.push({ client, seqno, value });
    return true;
  }

  refuse(request: ClientRequest): boolean {
    const problem = this.#settings.problemOf(request);
    if (problem !== undefined) this.#io.reply(request.client, request.seqno, { result: errorResult(problem) });
    else if (this.#hasExpired(request)) this.#io.reply(request.client, request.seqno, { result: expiredResult });
    else return false;
    return true;
  }

  reject(reason: string): void {
    const [{ client, seqno }] = this.#queue.splice(0, 1) as [QueuedRequest];
    const error = { result: errorResult(reason) };
    this.#io.reply(client, seqno, error);
    const at = this.#sessions.findIndex((one) => one.client === client && one.seqno === seqno);
    if (at >= 0) this.#sessions[at] = { client, seqno, ...error };
  }

  state(): ClientsState {
    return {
      queue: [...this.#queue],
      sessions: [...this.#sessions],
      opened: this.#opened,
      ...(this.#evicted && { evicted: this.#evicted }),
      serving: Object.fromEntries(this.#serving),
    };
  }

  restore({ queue, sessions, opened, evicted, serving }: ClientsState): void {
    this.#queue = [...queue];
    this.#sessions = [...sessions];
    this.#opened = opened;
    this.#evicted = evicted;
    this.#serving = new Map(Object.entries(serving));
  }

  #hasExpired({ client, seqno }: RequestId): boolean {
    const last = this.#evicted?.get(client);
    return last !== undefined && seqno <= last;
  }

  /** Notes a request in its session. Returns false for a retry, which gets the cached reply if there is one. */
  #begin({ client, seqno }: RequestId): boolean {
    const index = this.#sessions.findIndex((session) => session.client === client);
    const last = this.#sessions[index];
    if (last !== undefined && seqno <= last.seqno) {
      if (seqno === last.seqno && last.result !== null) this.#io.reply(client, seqno, { result: last.result });
      return false;
    }
    const slot = last === undefined ? this.#opened++ % sessionsMax : index;
    const oldest = this.#sessions[slot];
    if (last === undefined && oldest !== undefined)
      this.#evicted = (this.#evicted ?? PersistentMap.empty<string, number>()).set(oldest.client, oldest.seqno);
    this.#sessions[slot] = { client, seqno, result: null };
    return true;
  }

  #serve(process: string, request: RequestId | undefined): void {
    const set = (id: RequestId | undefined): unknown =>
      id ? this.#serving.set(process, id) : this.#serving.delete(process);
    const before = this.#serving.get(process);
    set(request);
    this.#undo.add(() => set(before));
  }

  #answer(process: string, output: Data): void {
    const request = this.#serving.get(process);
    if (request === undefined) return;
    const { client, seqno } = request;
    const result = this.#settings.resultOf(output);
    this.#io.reply(client, seqno, { result });
    this.#serve(process, undefined);
    const index = this.#sessions.findIndex((session) => session.client === client && session.seqno === seqno);
    if (index < 0) return;
    const [before] = this.#sessions.splice(index, 1, { client, seqno, result });
    this.#undo.add(() => this.#sessions.splice(index, 1, before as Session));
  }
}
