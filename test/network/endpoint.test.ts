/** An end point has one name, and no other text is taken for one. */
import { isIPv4 } from 'node:net';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { addressOf, endPoint, parseEndPoint, portOf } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

describe('an endpoint', () => {
  it('has an address that Node also accepts everywhere', () => {
    for (let n = 0; n < 1000; n++)
      for (const part of [`${n}`, `0${n}`, `00${n}`])
        for (const address of [`${part}.0.0.1`, `10.${part}.0.1`, `10.0.${part}.1`, `10.0.0.${part}`])
          expect(E.isRight(parseEndPoint(`${address}:1`)), address).toBe(isIPv4(address));
  });

  it('is the text that was read', async () => {
    await fc.assert(
      fc.property(fc.ipV4(), fc.integer({ min: 1, max: 65_535 }), (address, port) => {
        expect(parseEndPoint(`${address}:${port}`)).toEqual(E.right(`${address}:${port}`));
      }),
    );
  });

  it.each([
    ['localhost:7001', 'localhost'],
    ['my_service:7001', 'my_service'],
    ['db-0.db.default.svc.cluster.local.:7001', 'db-0.db.default.svc.cluster.local.'],
    ['1.node1:7001', '1.node1'],
    ['[::1]:7001', '::1'],
    ['[2001:db8::8:1]:7001', '2001:db8::8:1'],
  ])('may be %s', (text, address) => {
    expect([addressOf(endPoint(text)), portOf(endPoint(text))]).toEqual([address, 7001]);
  });

  it.each([
    ['10.0.0.1:0', 'has a port outside 1 to 65535'],
    ['10.0.0.1:65536', 'has a port outside 1 to 65535'],
    ['10.0.0.256:1', 'has a part of the address above 255'],
    ['10.0.0.1:080', 'must be written 10.0.0.1:80'],
    ['10.00.0.1:80', 'must be written 10.0.0.1:80'],
    ['10.0.0.1:80\n', 'is not an address and a port'],
    ['1.10.0.0.1:80', 'is not an address and a port'],
    ['localhost', 'is not an address and a port'],
    ['127.1:80', 'is not an address and a port'],
    ['0x7f000001:80', 'is not an address and a port'],
    ['a..b:80', 'is not an address and a port'],
    ['-a:80', 'is not an address and a port'],
    ['udp://a:80', 'is not an address and a port'],
    ['b\u00fccher.example:80', 'is not an address and a port'],
    ['Node-A:80', 'must be written node-a:80'],
    [`${'a'.repeat(64)}.example:80`, 'more than 63 characters'],
    [`${'a.'.repeat(127)}a:80`, 'more than 253 characters'],
    ['fd00::1:80', 'needs brackets around its IPv6 address'],
    ['[FD00:0::01]:80', 'must be written [fd00::1]:80'],
    ['[fe80::1%eth0]:80', 'has a zone'],
    ['[10.0.0.1]:80', 'has no valid IPv6 address'],
  ])('is not %j', (text, why) => {
    expect(parseEndPoint(text)).toEqual(E.left(expect.stringContaining(why)));
  });
});
