/** What both sides of client input and output share: how requests become values, and values replies. */
import type { PersistentMap } from '../../../../protocol/maps/persistent-map.js';
import type { Access, ClientReply, ClientRequest, RequestForm, ResourceSetup, Use } from '../../shared/resource.js';
import { asInteger, type Data, DataError, isRecord, mismatch, recordOf, textOf } from '../../values/index.js';

/** Identifies a request. */
export interface RequestId {
  readonly client: string;
  readonly seqno: number;
}

export interface QueuedRequest extends RequestId {
  readonly value: Data;
}

/** A client's latest request, and its result once there is one. */
export interface Session extends RequestId {
  readonly result: Data | null;
}

export interface ClientsState {
  /** The requests that no process has read yet, oldest first. */
  readonly queue: readonly QueuedRequest[];
  /** The remaining fields stay empty unless the node keeps the sessions. */
  readonly sessions: readonly Session[];
  /** The number of sessions that were ever opened. A new one replaces the oldest. */
  readonly opened: number;
  /**
   * The last seqno of each client whose session was replaced, so that its retry does not execute again. It is absent
   * until the first such client.
   */
  readonly evicted?: PersistentMap<string, number>;
  /** The request that each process has read last and not answered, by `processKeyOf`. */
  readonly serving: Readonly<Record<string, RequestId>>;
}

export const initialState: ClientsState = { queue: [], sessions: [], opened: 0, serving: {} };

export const queueLengthMax = 4096;

export const sessionsMax = 1024;

export const processKeyOf = ({ use, self }: Access): string => textOf([use.instance, self]);

/** Throws a `DataError` unless the parameter has this resource. */
export const expectResource = ({ resource, parameter }: Use, expected: 'input' | 'output'): void => {
  if (resource !== expected)
    throw new DataError(
      `${parameter} is an ${resource}, so it cannot be ${expected === 'input' ? 'read' : 'assigned'}`,
    );
};

export interface ClientsSettings {
  readonly keepsSessions: boolean;
  /** What `input` yields for a request; `undefined` if the request has the wrong shape, or nothing here reads it. */
  inputOf(request: ClientRequest): Data | undefined;
  /** Why a request is invalid; `undefined` if it is valid, or if nothing here reads it. */
  problemOf(request: ClientRequest): string | undefined;
  resultOf(output: Data): Data;
  /** For a spec that keeps the sessions: the reply that `output` stands for; `undefined` if it names no client. */
  replyIn(output: Data): (RequestId & { readonly reply: ClientReply }) | undefined;
}

const builderOf = (
  name: string,
  { arguments: names, value, convert = (args) => args }: RequestForm,
): ((request: ClientRequest) => Data) => {
  if (value !== undefined) return ({ args, client, seqno }) => value(...convert(args), client, seqno);
  const template = recordOf(Object.fromEntries(['op', 'client', 'seqno', ...names].map((field) => [field, name])));
  return ({ args, client, seqno }) => {
    const record: Record<string, Data> = { ...(template as object), client, seqno };
    const values = convert(args);
    for (let i = 0; i < names.length; i++) record[names[i] as string] = values[i] as Data;
    return record;
  };
};

export const settingsOf = (setup: ResourceSetup): ClientsSettings => {
  const { requests, sessions, result } = setup.clients;
  const inputs = setup.uses.filter(({ resource }) => resource === 'input');
  if (inputs.length > 0 && requests.size === 0)
    setup.options.refuse(undefined, 'an input needs requests; list them under deployment.clients.requests');
  const own = inputs.filter((use) => setup.processesOf(use).some(({ node }) => node === setup.node));
  if (new Set(own.filter(({ isPerProcess }) => !isPerProcess).map(({ variable }) => variable)).size > 1)
    setup.options.refuse(
      undefined,
      `node ${setup.node} has inputs behind several variables; a node has only one queue of requests`,
    );
  const tests = own.flatMap((use) => setup.yieldable(use) ?? []);
  const builders = new Map([...requests].map(([name, form]) => [name, builderOf(name, form)]));
  const read = (request: ClientRequest): { readonly value?: Data; readonly problem?: string } => {
    if (own.length === 0) return {};
    const names = requests.get(request.name)?.arguments;
    if (names === undefined) return { problem: 'there is no such request' };
    if (names.length !== request.args.length) return { problem: `expected "${[request.name, ...names].join(' ')}"` };
    try {
      const value = builders.get(request.name)?.(request) as Data;
      return tests.every((test) => test(value) === true)
        ? { value }
        : { problem: "the mapping macro of the spec's input cannot yield this request" };
    } catch (error) {
      if (error instanceof DataError) return { problem: error.message };
      throw error;
    }
  };
  return {
    keepsSessions: sessions === 'node',
    inputOf: (request) => read(request).value,
    problemOf: (request) => read(request).problem,
    resultOf: (output) => result?.(output) ?? output,
    replyIn: (output) => {
      if (!isRecord(output) || output.client === undefined) return undefined;
      const { client, seqno, leader } = output;
      if (typeof client !== 'string' || seqno === undefined)
        return mismatch(output, 'the client and seqno of a request');
      const isRedirect = output.result === undefined && leader !== undefined;
      const value = isRedirect
        ? undefined
        : (result?.(output) ?? output.result ?? mismatch(output, 'a field "result" or "leader"'));
      const reply = value === undefined ? { node: setup.ownerOf(leader as Data) ?? 0 } : { result: value };
      return { client, seqno: asInteger(seqno), reply };
    },
  };
};
