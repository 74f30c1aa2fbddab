/** The parts that every transformer of a state machine shares: its version, and a request language for raw bytes. */
import { isUtf8 } from 'node:buffer';
import { type AskArguments, askedOf, wordsOf } from '../../system/ask-words.js';
import type { ClientParts } from '../../system/asked-system.js';
import { ModuleFault } from '../../system/modules.js';
import type { StateMachine } from '../state-machine.js';

interface MachineRequest {
  readonly tag: 'request';
  readonly seqno: number;
  readonly body: Uint8Array;
}

/** `position` counts the executed requests, from 1. */
interface MachineReply {
  readonly seqno: number;
  readonly body: Uint8Array;
  readonly position: number;
}

interface MachineParts<M> {
  readonly agreed: () => Readonly<Record<string, string>>;
  readonly asks: readonly string[];
  readonly askArguments: AskArguments;
  /** The `clients` part, without its nodes. */
  readonly words: Omit<ClientParts<M>, 'targets' | 'redirect'>;
}

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const askFor = (request: string | Uint8Array): string =>
  askedOf(typeof request === 'string' ? ['request', request] : ['request-hex', hexOf(request)]);

const requestOf = (asked: string, seqno: number): MachineRequest => {
  const [name, ...words] = wordsOf(asked);
  const text = words.join(' ');
  if (name === 'request-hex' && !/^([0-9a-f]{2})*$/i.test(text)) throw new RangeError(`"${text}" is not hexadecimal`);
  return { tag: 'request', seqno, body: new Uint8Array(Buffer.from(text, name === 'request-hex' ? 'hex' : 'utf8')) };
};

/** Text as it is, and other bytes in hexadecimal. */
const shown = (bytes: Uint8Array): string => {
  const text = Buffer.from(bytes).toString();
  return isUtf8(bytes) && !/[^\P{Cc}\n\t]/u.test(text) ? text : `0x${hexOf(bytes)}`;
};

const assertMachine = (transformer: string, machine: Partial<StateMachine<unknown>> | undefined): void => {
  if (typeof machine === 'object' && machine !== null && 'parts' in machine)
    throw new ModuleFault(
      `${transformer} needs a state machine, but ${machine.name} is a system: pass an object with name, initial and apply`,
    );
  if (typeof machine?.name !== 'string' || machine.initial === undefined || typeof machine.apply !== 'function')
    throw new ModuleFault(`${transformer} needs a state machine: pass an object with name, initial and apply`);
};

/**
 * The parts of a system that replicates `machine`, whose clients send `request TEXT` or `request-hex HEX`. `replyIn`
 * recognizes the system's replies. Throws a `ModuleFault` that names `transformer` if `machine` is not a state machine.
 */
export const stateMachineParts = <A, M extends { readonly tag: string }>(
  transformer: string,
  machine: StateMachine<A>,
  replyIn: (message: M | MachineRequest) => MachineReply | undefined,
): MachineParts<M | MachineRequest> => {
  assertMachine(transformer, machine as StateMachine<unknown>);
  const reading =
    <R>(read: (reply: MachineReply) => R) =>
    (_: string, seqno: number, message: M | MachineRequest): R | undefined => {
      const reply = replyIn(message);
      return reply?.seqno === seqno ? read(reply) : undefined;
    };
  return {
    agreed: () => ({ 'version of the state machine': String(machine.version ?? 1) }),
    asks: (machine.requests?.length ? machine.requests : ['']).map(askFor),
    askArguments: { request: ['TEXT...'], 'request-hex': ['HEX'] },
    words: {
      request: requestOf,
      answer: reading(({ body }) => shown(body)),
      // The spec checks each reply against its position. That leaves the positions, which must behave like a counter.
      model: 'counter',
      recorded: reading(({ position }) => position),
      call: ({ message }) => (message.tag === 'request' ? { op: 'increment', args: [] } : undefined),
    },
  };
};
