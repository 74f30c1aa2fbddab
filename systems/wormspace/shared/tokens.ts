/** Capture tokens: the right to write a register in one round trip (README.md, "Tokens"). */
import type { EndPoint, IronSchemable } from '../../../src/host/index.js';
import { addressMax } from './addresses.js';

/** The result of a capture. It is plain data, so a message can carry it to another node. */
export interface Token {
  /** The token covers `count` addresses from this one on. */
  readonly address: number;
  readonly count: number;
  /** Covered addresses below this one may hold an earlier value, so a write captures them again. */
  readonly free: number;
  /** The Paxos ballot of the capture; 0 for an unsafe write. */
  readonly ballot: number;
  /** The only node that may use the token; `null` for any node. */
  readonly holder: EndPoint | null;
  /** The process of the holder that captured it; `null` after `handOver`. */
  readonly incarnation: number | null;
}

/** The wire form of a token, for use inside other schemas. */
export const tokenSchema = <S>(S: IronSchemable<S>) =>
  S.struct({
    address: S.int(0, addressMax),
    count: S.int(0, addressMax + 1),
    free: S.int(0, addressMax + 1),
    ballot: S.nat,
    holder: S.nullable(S.endPoint),
    incarnation: S.nullable(S.nat),
  });

/** The token of an unsafe write, which skips the capture. At most one writer should use it for each address. */
export const unsafeToken: Token = {
  address: 0,
  count: addressMax + 1,
  free: 0,
  ballot: 0,
  holder: null,
  incarnation: null,
};

/** Whether a token was issued for `address`. */
export const covers = (token: Token, address: number): boolean =>
  address >= token.address && address < token.address + token.count;

/**
 * A token with which the node `to` can write one address. The caller must not use or hand over that address again. If
 * `token` does not cover the address, a write with the result is refused.
 */
export const handOver = (token: Token, address: number, to: EndPoint): Token => ({
  address,
  count: covers(token, address) ? 1 : 0,
  free: token.free,
  ballot: token.ballot,
  holder: to,
  incarnation: null,
});
