/** End points: the identities of hosts and clients (IronFleet, SOSP 2015, section 3.4: an IPv4 address and a port). */
import { E } from './prelude.js';

/** An IPv4 address and a UDP port in canonical form, `a.b.c.d:port`; equal end points are equal strings. */
export type EndPoint = string & { readonly EndPoint: unique symbol };

const pattern = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3}):(\d{1,5})$/;

// `canonicalPattern` alone accepts, at little cost for each simulated datagram; `pattern` says what is wrong.
const part = '(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)';
const canonicalPattern = new RegExp(`^(?:${part}\\.){3}${part}:[1-9]\\d{0,4}$`);

/**
 * The engine's one copy of `text`, as it has of each name of a field. Two such are compared by where they lie; a text
 * that was joined from parts is compared by a call into the engine, each time.
 */
const interned = (text: string): string => Object.keys({ __proto__: null, [text]: 0 })[0] as string;

/**
 * Reads an end point; `Left` says in one sentence what is wrong. Leading zeros are refused: they would make two names
 * for one host.
 */
export const parseEndPoint = (text: string): E.Either<string, EndPoint> => {
  if (canonicalPattern.test(text) && portOf(text as EndPoint) <= 65_535) return E.right(interned(text) as EndPoint);
  const m = pattern.exec(text);
  if (m === null) return E.left(`"${text}" is not an IPv4 address and port such as 127.0.0.1:7001`);
  const numbers = m.slice(1).map(Number);
  const port = numbers[4] as number;
  if (numbers.slice(0, 4).some((n) => n > 255)) return E.left(`"${text}" has a part of the address above 255`);
  if (port < 1 || port > 65_535) return E.left(`"${text}" has a port outside 1 to 65535`);
  return E.left(`"${text}" must be written ${numbers.slice(0, 4).join('.')}:${port}`);
};

/** Every address of a machine (0.0.0.0 and ::), or those of many machines at once. */
const nameless = /^(?:0|22[4-9]|2[3-5]\d)\.\d+\.\d+\.\d+(?::|$)|^(?:::|\[::\])(?::\d+)?$/;

/**
 * Why nobody can be known by the address in `text`, in one sentence; `undefined` where somebody may be. `member`: what
 * has the address.
 */
export const namelessProblem = (text: string, member: string): string | undefined =>
  nameless.test(text)
    ? `"${text}" is the address of no single machine, and the address of each ${member} is also its name to the others: give the one at which they reach it`
    : undefined;

/** As `parseEndPoint`, for text that the program itself made; throws. */
export const endPoint = (text: string): EndPoint => {
  const parsed = parseEndPoint(text);
  if (E.isLeft(parsed)) throw new Error(parsed.left);
  return parsed.right;
};

/** The address part of an end point. */
export const addressOf = (e: EndPoint): string => e.slice(0, e.indexOf(':'));

/** The port of an end point, 1 to 65535. */
export const portOf = (e: EndPoint): number => Number(e.slice(e.indexOf(':') + 1));
