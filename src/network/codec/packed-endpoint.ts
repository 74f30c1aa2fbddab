/** Endpoints in messages and journals: an IPv4 endpoint is a number, and any other is its text in ASCII. */
import { type EndPoint, endPoint, endPointLengthMax, isIpv4EndPoint, parseEndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** Entries per cache. Hostile traffic can fill one; it is then emptied, so that memory stays bounded. */
const cachedMax = 4096;

const portSpan = 65_536;
const packedMax = 2 ** 48;

const packedByText = new Map<string, number>();
const textByPacked = new Map<number, EndPoint>();
const spelledByText = new Map<string, { readonly endPoint: EndPoint; readonly bytes: Uint8Array }>();

const remember = <K, V>(cache: Map<K, V>, key: K, value: V): V => {
  if (cache.size >= cachedMax) cache.clear();
  cache.set(key, value);
  return value;
};

/**
 * The address as a 32-bit number times 65536, plus the port; `undefined` for anything but an IPv4 endpoint in
 * canonical form.
 */
export const packEndPoint = (value: unknown): number | undefined => {
  if (typeof value !== 'string') return undefined;
  const known = packedByText.get(value);
  if (known !== undefined) return known;
  if (!isIpv4EndPoint(value) || E.isLeft(parseEndPoint(value))) return undefined;
  const parts = value.split(/[.:]/).map(Number);
  const packed = parts.slice(0, 4).reduce((sum, part) => sum * 256 + part, 0) * portSpan + (parts[4] as number);
  return remember(packedByText, value, packed);
};

/** The inverse of `packEndPoint`; `undefined` for an invalid value. */
export const unpackEndPoint = (packed: unknown): EndPoint | undefined => {
  if (typeof packed !== 'number') return undefined;
  const known = textByPacked.get(packed);
  if (known !== undefined && packed !== 0) return known;
  if (!Number.isSafeInteger(packed) || packed < 1 || packed >= packedMax || packed % portSpan === 0) return undefined;
  const address = Math.floor(packed / portSpan);
  const text = `${address >>> 24}.${(address >>> 16) & 255}.${(address >>> 8) & 255}.${address & 255}:${packed % portSpan}`;
  return remember(textByPacked, packed, endPoint(text));
};

const spelled = (text: string): { readonly endPoint: EndPoint; readonly bytes: Uint8Array } | undefined => {
  const known = spelledByText.get(text);
  // An IPv4 endpoint is never text: equal messages must have equal bytes.
  if (known !== undefined || text.length > endPointLengthMax || isIpv4EndPoint(text)) return known;
  const parsed = parseEndPoint(text);
  if (E.isLeft(parsed)) return undefined;
  return remember(spelledByText, text, { endPoint: parsed.right, bytes: new TextEncoder().encode(text) });
};

/** The shared bytes of a canonical endpoint with a host name or an IPv6 address; `undefined` for any other value. */
export const endPointText = (value: unknown): Uint8Array | undefined =>
  typeof value === 'string' ? spelled(value)?.bytes : undefined;

/** The endpoint for which `endPointText` gives `bytes`; `undefined` for any other bytes. */
export const endPointInText = (bytes: Uint8Array): EndPoint | undefined =>
  spelled(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1'))?.endPoint;

/** An upper bound on how much longer an endpoint's encoding is than the 9 bytes that an IPv4 endpoint may take. */
export const endPointExtraBytes = (value: EndPoint): number =>
  packEndPoint(value) === undefined ? Math.max(0, value.length + 3 - 9) : 0;
