/**
 * Endpoints: the identities of hosts and clients (IronFleet, SOSP 2015, section 3.4, there an IPv4 address and a port).
 */
import { E } from './prelude.js';

/**
 * An address and a UDP port in canonical form: `10.0.0.1:7001`, `[fd00::1]:7001` or `node-a.example:7001`. Equal
 * endpoints are equal strings. A host name is the identity itself; only the transport resolves it.
 */
export type EndPoint = string & { readonly EndPoint: unique symbol };

/** The length of the longest endpoint: a host name of 253 characters, a final dot, a colon and a port. */
export const endPointLengthMax = 260;

// The common case is accepted by one pattern, because every simulated datagram is parsed.
const octet = '(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)';
const canonicalIpv4 = new RegExp(`^(?:${octet}\\.){3}${octet}:[1-9]\\d{0,4}$`);

const ipv4Pattern = /^\d{1,3}(?:\.\d{1,3}){3}$/;
const labelPattern = /^(?!-)[\w-]{1,63}(?<!-)$/;
/**
 * Matches a numeric label. Resolvers read a name that ends in one, such as `127.1` or `0x7f000001`, as an IPv4 address.
 */
const numberPattern = /^(?:\d+|0x[\da-f]*)$/i;

const forms = 'such as 127.0.0.1:7001, [::1]:7001 or node-a.example:7001';

/** Interns `text` in V8. Interned strings are compared by reference, which is much faster. */
const interned = (text: string): string => Object.keys({ __proto__: null, [text]: 0 })[0] as string;

/** The canonical form (RFC 5952) of an IPv6 address without brackets; `undefined` if `text` is not one. */
export const canonicalIpv6 = (text: string): string | undefined => {
  const url = `http://[${text}]`;
  return /^[\da-f:.]+$/i.test(text) && URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined;
};

/** This parser and the next two return the canonical address, or an error text that follows the quoted endpoint. */
const ipv4In = (text: string): E.Either<string, string> => {
  const octets = text.split('.').map(Number);
  return octets.some((n) => n > 255) ? E.left('has a part of the address above 255') : E.right(octets.join('.'));
};

const ipv6In = (text: string): E.Either<string, string> => {
  if (text.includes('%')) return E.left('has a zone, which is valid on one machine only: use a routable address');
  const address = canonicalIpv6(text);
  return address === undefined ? E.left('has no valid IPv6 address in its brackets') : E.right(address);
};

const hostNameIn = (text: string): E.Either<string, string> => {
  const name = text.replace(/\.$/, '');
  const labels = name.split('.');
  if (name.length > 253) return E.left('has a host name of more than 253 characters');
  if (labels.some((label) => label.length > 63))
    return E.left('has a host name with more than 63 characters between two dots');
  const isName = labels.every((label) => labelPattern.test(label)) && !numberPattern.test(labels.at(-1) ?? '');
  return isName ? E.right(text.toLowerCase()) : E.left(`is not an address and a port, ${forms}`);
};

/**
 * The canonical form of an IPv4 address, an IPv6 address in brackets (returned without them), or a host name. `Left` is
 * the rest of an error sentence that the caller starts with `text`.
 */
export const parseAddress = (text: string): E.Either<string, string> => {
  if (text.startsWith('[') && text.endsWith(']')) return ipv6In(text.slice(1, -1));
  if (canonicalIpv6(text) !== undefined) return E.left(`needs brackets around its IPv6 address, as in [${text}]:7001`);
  return ipv4Pattern.test(text) ? ipv4In(text) : hostNameIn(text);
};

/** `address:port`, with brackets around an IPv6 address. */
export const joinAddress = (address: string, port: number): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;

/**
 * Parses an endpoint; `Left` says in one sentence what is wrong. Other spellings, such as leading zeros or capital
 * letters, are refused, because they would give one host two identities.
 */
export const parseEndPoint = (text: string): E.Either<string, EndPoint> => {
  if (canonicalIpv4.test(text) && portOf(text as EndPoint) <= 65_535) return E.right(interned(text) as EndPoint);
  const [, written, digits] = /^(.+):(\d{1,5})$/.exec(text) ?? [];
  if (written === undefined) return E.left(`"${text}" is not an address and a port, ${forms}`);
  const address = parseAddress(written);
  if (E.isLeft(address)) return E.left(`"${text}" ${address.left}`);
  const port = Number(digits);
  if (port < 1 || port > 65_535) return E.left(`"${text}" has a port outside 1 to 65535`);
  const canonical = joinAddress(address.right, port);
  return canonical === text ? E.right(interned(text) as EndPoint) : E.left(`"${text}" must be written ${canonical}`);
};

/** Wildcard, multicast and broadcast addresses. */
const nameless = /^(?:0|22[4-9]|2[3-5]\d)\.\d+\.\d+\.\d+(?::|$)|^(?:::|\[::\])(?::\d+)?$|^\[ff[\da-f]{2}:/i;
const linkLocal = /^\[fe[89ab][\da-f]:/i;
const ipv4Mapped = /^\[::ffff:(?:[\da-f]+:[\da-f]+|[\d.]+)\]/i;

/** Why the address in `text` cannot identify a `member`, such as "node", in one sentence; `undefined` if it can. */
export const namelessProblem = (text: string, member: string): string | undefined => {
  const advice = `use the address at which the others reach this ${member}`;
  if (nameless.test(text))
    return `"${text}" is a wildcard or multicast address, which identifies no machine: ${advice}`;
  if (linkLocal.test(text)) return `"${text}" is a link-local address, which is not routable: ${advice}`;
  return ipv4Mapped.test(text) ? `"${text}" is an IPv4 address in IPv6 form: write it as IPv4` : undefined;
};

/** Parses an endpoint such as `10.0.0.1:7000`, and throws if it is invalid. For user input, use `parseEndPoint`. */
export const endPoint = (text: string): EndPoint => {
  const parsed = parseEndPoint(text);
  if (E.isLeft(parsed)) throw new Error(parsed.left);
  return parsed.right;
};

/** The IP address or host name of an endpoint, without brackets. */
export const addressOf = (e: EndPoint): string =>
  e.startsWith('[') ? e.slice(1, e.indexOf(']')) : e.slice(0, e.indexOf(':'));

/** The port of an endpoint, 1 to 65535. */
export const portOf = (e: EndPoint): number => Number(e.slice(e.lastIndexOf(':') + 1));

/**
 * Whether a canonical address is a host name, as opposed to an IP address. A busy node sends while its service is
 * interrupted, so this must not use a regular expression.
 */
export const isHostName = (address: string): boolean => {
  if (address.includes(':')) return false;
  for (const character of address) if (character !== '.' && (character < '0' || character > '9')) return true;
  return address === '';
};

/** Whether an endpoint is an IPv4 address and a port, the only form that releases before 0.2.0 can read. */
export const isIpv4EndPoint = (text: string): boolean => canonicalIpv4.test(text);

/** Whether a canonical address always means this machine: a loopback address, or `localhost` (RFC 6761). */
export const isLoopback = (address: string): boolean =>
  isHostName(address) ? /(?:^|\.)localhost\.?$/.test(address) : address.startsWith('127.') || address === '::1';
