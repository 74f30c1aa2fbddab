/** What both sides of a mailbox share: its settings, its packets and the form of its state. */
import type { Access, ResourceSetup } from '../../shared/resource.js';
import { brief, type Data, DataError, isFunction, isShortSequence, keyOf, lookUp, textOf } from '../../values/index.js';

/** A numbered message for the mailbox at `path`. The other packet, an acknowledgement, is a bare count. */
export type Envelope = readonly [number: number, path: readonly Data[], message: Data];

/** The streams to and from one other node. */
export interface Link {
  /** The messages that the other node has acknowledged. On a lossy link, those that were sent. */
  readonly acknowledged: number;
  readonly unacknowledged: readonly Envelope[];
  /** 0 if nothing is unacknowledged. */
  readonly resendAtMs: number;
  readonly resendWaitMs: number;
  /** The lowest number that has not been received. */
  readonly expected: number;
  /** Those received above it, ascending. A FIFO link holds their messages back, and the others keep only the number. */
  readonly early: readonly (Envelope | readonly [number: number])[];
  readonly owesAcknowledgement: boolean;
}

export interface MailboxState {
  /** The messages that have arrived, oldest first, by `textOf` the mailbox's indices. Empty mailboxes are absent. */
  readonly boxes: Readonly<Record<string, readonly Data[]>>;
  /** By node, counted from 0. */
  readonly links: readonly Link[];
}

/** A full mailbox takes no further packets, and blocks the writes of its own node. */
export const boxLengthMax = 4096;

/** The messages that are retransmitted at a time. */
export const resendCountMax = 64;

/** A lossy link gives up a missing message once this many later ones have arrived. */
export const overtakingMax = 256;

/** The judge keeps at most this many messages in the macro's variable, so a `length` never reads more. */
export const visibleLengthMax = 32;

export interface MailboxSettings {
  readonly node: number;
  readonly delivery: 'fifo' | 'unordered' | 'lossy';
  readonly resendMs: number;
  readonly resendMsMax: number;
  readonly windowMax: number;
  readonly initial: MailboxState;
  /** The node of a mailbox. Throws a `DataError` if it has none. */
  ownerOf(path: readonly Data[]): number;
  /** The key of a mailbox that a process reads. Throws a `DataError` if it is on another node. */
  ownKey(access: Access): string;
  /** The packet as an envelope, if it is one. */
  envelopeIn(payload: Data): Envelope | undefined;
  /** Whether the mailbox is on this node, and the message has the right shape. */
  accepts(envelope: Envelope): boolean;
  /** The most that a `length` reads: the bound of the macro's buffer, if it has one. */
  lengthMax(access: Access): number;
  /** The access by which the judge delivers to a mailbox. */
  deliveryTo(path: readonly Data[]): Access;
}

const ownersIn = (setup: ResourceSetup, variable: Data, readerNode: number | undefined) => {
  const known = new Map<string | number, number>();
  const find = (path: readonly Data[]): number | undefined => {
    const cell = path.reduce<Data | undefined>(
      (f, index) => (f !== undefined && isFunction(f) ? lookUp(f, index) : undefined),
      variable,
    );
    return cell === undefined
      ? undefined
      : (setup.ownerOf(path[0] ?? []) ?? (path.length === 0 ? readerNode : undefined));
  };
  return (path: readonly Data[]): number | undefined => {
    const key = keyOf(path.length === 1 ? (path[0] as Data) : path);
    const node = known.get(key) ?? find(path);
    if (node !== undefined) known.set(key, node);
    return node;
  };
};

export const settingsOf = (setup: ResourceSetup): MailboxSettings => {
  const { options, node, name } = setup;
  const use =
    setup.uses.find(({ resource }) => resource === 'mailbox') ??
    options.refuse(undefined, `a length needs a mailbox behind the same variable, ${name}; add one`);
  if (use.isPerProcess)
    options.refuse(undefined, `the argument for ${use.parameter} is an expression; a mailbox needs a global variable`);
  const readers = setup.uses.flatMap((one) => (setup.isRead(one) ? setup.processesOf(one) : []));
  const findOwner = ownersIn(setup, setup.initial(use), readers[0]?.node);
  const predicate = options.formula('accepts', ['message']);
  const resendMs = options.number('resendMs', 100, 1, 60_000);
  const link = {
    acknowledged: 0,
    unacknowledged: [],
    resendAtMs: 0,
    resendWaitMs: resendMs,
    expected: 0,
    early: [],
    owesAcknowledgement: false,
  };
  const self = readers.find((reader) => reader.node === node)?.self ?? node;
  const deliveryTo = (path: readonly Data[]): Access => ({ use, self, path });
  const ownerOf = (path: readonly Data[]): number => {
    const owner = findOwner(path);
    if (owner !== undefined) return owner;
    throw new DataError(`no node has the mailbox ${name}${path.map((index) => `[${brief(index)}]`).join('')}`);
  };
  return {
    node,
    delivery: options.choice('delivery', ['fifo', 'unordered', 'lossy']),
    resendMs,
    resendMsMax: Math.max(resendMs, 1000),
    windowMax: options.number('windowMax', 1024, 1, 65_536),
    initial: { boxes: {}, links: new Array<Link>(setup.nodeCount).fill(link) },
    ownerOf,
    ownKey: ({ path }) => {
      if (ownerOf(path) === node) return textOf(path);
      throw new DataError(
        `the mailbox ${name} at ${brief(path)} is on node ${ownerOf(path)}, so node ${node} cannot read it`,
      );
    },
    envelopeIn: (payload) => {
      const [number, path] = isShortSequence(payload) && payload.length === 3 ? payload : [];
      const isValid = typeof number === 'number' && number >= 0 && path !== undefined && isShortSequence(path);
      return isValid ? (payload as Envelope) : undefined;
    },
    accepts: ([, path, message]) => {
      try {
        return path.length === use.indexCount && findOwner(path) === node && (predicate?.(message) ?? true) === true;
      } catch (error) {
        if (error instanceof DataError) return false;
        throw error;
      }
    },
    lengthMax: ({ path }) => setup.capacityOf(deliveryTo(path), visibleLengthMax),
    deliveryTo,
  };
};
