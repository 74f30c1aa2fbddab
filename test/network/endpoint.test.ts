/** An end point has one name, and no other text is taken for one. */
import { isIPv4 } from 'node:net';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseEndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

describe('an end point', () => {
  it('has an address that Node takes too, in every place', () => {
    for (let n = 0; n < 1000; n++)
      for (const part of [`${n}`, `0${n}`, `00${n}`])
        for (const address of [`${part}.0.0.1`, `10.${part}.0.1`, `10.0.${part}.1`, `10.0.0.${part}`])
          expect(E.isRight(parseEndPoint(`${address}:1`)), address).toBe(isIPv4(address));
  });

  it('is the text that was read', () => {
    fc.assert(
      fc.property(fc.ipV4(), fc.integer({ min: 1, max: 65_535 }), (address, port) => {
        expect(parseEndPoint(`${address}:${port}`)).toEqual(E.right(`${address}:${port}`));
      }),
    );
  });

  it.each([
    ['10.0.0.1:0', 'has a port outside 1 to 65535'],
    ['10.0.0.1:65536', 'has a port outside 1 to 65535'],
    ['10.0.0.256:1', 'has a part of the address above 255'],
    ['10.0.0.1:080', 'must be written 10.0.0.1:80'],
    ['10.00.0.1:80', 'must be written 10.0.0.1:80'],
    ['10.0.0.1:80\n', 'is not an IPv4 address and port'],
    ['1.10.0.0.1:80', 'is not an IPv4 address and port'],
  ])('is not %j', (text, why) => {
    expect(parseEndPoint(text)).toEqual(E.left(expect.stringContaining(why)));
  });
});
