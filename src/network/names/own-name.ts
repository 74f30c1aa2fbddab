/** Listens under a host name: binds its local addresses, waits until it has some, and follows it when they change. */
import type * as dgram from 'node:dgram';
import { addressOf, type EndPoint, joinAddress, portOf } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type BoundSocket, bindSocket, familyOf, type Sockets } from '../sockets.js';
import type { After } from '../transport-time.js';
import { lookupPauseMs } from './named-host.js';
import type { NameOptions } from './options.js';
import { addressesOf } from './resolver.js';

/** How often a running node resolves its own name. */
export const ownLookupMs = 3000;

/** The dependencies for listening under a host name. */
export interface OwnNameParts {
  readonly me: EndPoint;
  readonly names: NameOptions;
  readonly dgram: typeof dgram | undefined;
}

/** Why no socket could be bound. `isPassing` means that a change of DNS records or interfaces may fix it. */
interface NotBound {
  readonly message: string;
  readonly isPassing: boolean;
  /** The OS error code, if a call of `bind` has failed. */
  readonly code?: string;
}

/** The error `code` of binding `where`, as a sentence. */
export const bindErrorWords = (where: string, code: string): string => {
  if (code === 'EADDRINUSE') return `${where} is in use: stop the program that uses it, or choose another port`;
  if (code === 'EADDRNOTAVAIL') return `${where} is not an address of this machine`;
  if (code === 'EACCES') return `no permission to bind ${where}: choose a port above 1023`;
  return `cannot listen on ${where} (${code})`;
};

/** One socket for each family in which the name has a local address. Sockets in `kept` are reused if still right. */
const bindAddresses = async (
  { me, names, dgram }: OwnNameParts,
  kept: readonly BoundSocket[],
  signal?: AbortSignal,
): Promise<E.Either<NotBound, readonly BoundSocket[]>> => {
  const [host, port] = [addressOf(me), portOf(me)];
  const found = await addressesOf(host, names.resolve, signal);
  if (E.isLeft(found)) return E.left({ message: found.left, isPassing: true });
  const bound = kept.filter(({ address }) => found.right.includes(address));
  for (const address of found.right) {
    if (bound.some((other) => familyOf(other.address) === familyOf(address))) continue;
    const result = await bindSocket({ address, port }, dgram);
    if (E.isRight(result)) bound.push(result.right);
    else if (result.left !== 'EADDRNOTAVAIL' && result.left !== 'EAFNOSUPPORT') {
      await closeNew(bound, kept);
      return E.left({
        message: bindErrorWords(`${me} (${joinAddress(address, port)})`, result.left),
        isPassing: false,
        code: result.left,
      });
    }
  }
  if (bound.length > 0) return E.right(bound);
  const message = `the host name ${host} resolves to ${found.right.join(', ')}, which is not an address of this machine`;
  return E.left({ message, isPassing: true });
};

const closeNew = async (bound: readonly BoundSocket[], kept: readonly BoundSocket[]): Promise<void> => {
  await Promise.all(bound.filter((socket) => !kept.includes(socket)).map(({ socket }) => socket.close()));
};

const reportListening = ({ me, names }: OwnNameParts, bound: readonly BoundSocket[]): void => {
  const places = bound.map(({ address, port }) => joinAddress(address, port)).join(' and ');
  names.onEvent?.({ what: 'resolved', host: addressOf(me), message: `listening as ${me} on ${places}` });
};

/**
 * Binds the addresses of a name. With `waits`, retries without limit while the name does not lead to this machine,
 * because an orchestrator may publish it only after the process has started. A `Left` is a one-sentence error.
 */
export const bindName = async (
  parts: OwnNameParts,
  waits: boolean,
  onBindError?: (code: string) => void,
): Promise<E.Either<string, readonly BoundSocket[]>> => {
  for (let reported = ''; ;) {
    const bound = await bindAddresses(parts, []);
    if (E.isRight(bound)) {
      reportListening(parts, bound.right);
      return bound;
    }
    const { message, isPassing, code } = bound.left;
    if (code !== undefined) onBindError?.(code);
    if (!waits || !isPassing) return E.left(message);
    const waiting = `${message}; this node cannot listen until its name leads to this machine, and keeps retrying`;
    if (message !== reported) parts.names.onEvent?.({ what: 'unusable', host: addressOf(parts.me), message: waiting });
    reported = message;
    await new Promise((resolve) => setTimeout(resolve, lookupPauseMs));
  }
};

/** Rebinds `sockets` whenever the name's local addresses change. Returns a function that stops this. */
export const followName = (parts: OwnNameParts, sockets: Sockets, after: After): (() => void) => {
  const abort = new AbortController();
  let reported: string | undefined;
  const check = async (): Promise<void> => {
    const kept = sockets.bound;
    const bound = await bindAddresses(parts, kept, abort.signal);
    if (abort.signal.aborted) return E.isRight(bound) ? closeNew(bound.right, kept) : undefined;
    if (E.isLeft(bound)) {
      const message = `${bound.left.message}; this node keeps listening on ${kept.map((s) => s.address).join(' and ')}`;
      if (message !== reported) parts.names.onEvent?.({ what: 'unusable', host: addressOf(parts.me), message });
      reported = message;
    } else {
      const hasMoved = bound.right.length !== kept.length || bound.right.some((socket) => !kept.includes(socket));
      if (hasMoved) sockets.replace(bound.right);
      if (hasMoved || reported !== undefined) reportListening(parts, bound.right);
      reported = undefined;
    }
    cancel = after(ownLookupMs, () => void check());
  };
  let cancel = after(ownLookupMs, () => void check());
  return () => {
    abort.abort();
    cancel();
  };
};
