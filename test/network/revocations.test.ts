/** Which certificates the entries of `certificates.revoked` refuse, and when the nodes' certificates end. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { serverDaysMax, staggeredDays } from '../../src/cli/commands/config/certificate-days.js';
import { Revocations, revocationOf } from '../../src/network/ports/revocations.js';

const root = { serialNumber: '5A5A', issuer: 'CN=Root' };
const intermediate = { serialNumber: '1000', issuer: 'CN=Root' };
const chains = {
  billing: [{ serialNumber: '1000', issuer: 'O=Shop\\, Inc\nCN=Issuing' }, intermediate, root],
  search: [{ serialNumber: '1001', issuer: 'O=Shop\\, Inc\nCN=Issuing' }, intermediate, root],
  partner: [{ serialNumber: '1000', issuer: 'CN=Partner' }],
};

it.each([
  ['01000', ['billing', 'partner']],
  ['5a5a', []],
  [revocationOf(chains.billing[0]), ['billing']],
  ['1000 from CN = issuing, O = "Shop, Inc"', ['billing']],
  ['1000 from CN=Partner', ['partner']],
  ['1000 from CN=Root', ['billing', 'search']],
  ['1001 from CN=Root', []],
])('the entry %s refuses %j', (entry, refused) => {
  const revocations = new Revocations([entry]);
  expect(Object.entries(chains).flatMap(([name, chain]) => (revocations.refuses(chain) ? name : []))).toEqual(refused);
});

it.each([
  'issuer=O=Müller/Söhne, Inc., OU=x + CN=CA',
  'issuer=O = "M\\C3\\BCller/S\\C3\\B6hne, Inc.", OU = x + CN = CA',
  'CN=CA+OU=x,O=M\\C3\\BCller/S\\C3\\B6hne\\, Inc.',
])('recognizes the issuer as OpenSSL prints it: %s', (name) => {
  const refuses = (issuer: string): boolean =>
    new Revocations([`0A from ${name}`]).refuses([{ serialNumber: '0A', issuer }]);
  expect(refuses('O=Müller/Söhne\\, Inc.\nOU=x + CN=CA')).toBe(true);
  expect(refuses('O=Möller/Söhne\\, Inc.\nOU=x + CN=CA')).toBe(false);
});

it('revokes a random serial number without its issuer', () => {
  expect(revocationOf({ serialNumber: '7F'.repeat(16), issuer: 'CN=Root' })).toBe('7F'.repeat(16));
  const chain = [chains.search[0], { serialNumber: '7F'.repeat(8), issuer: 'CN=Root' }, root];
  expect(['7f', '7e'].map((byte) => new Revocations([byte.repeat(8)]).refuses(chain))).toEqual([true, false]);
});

it('no two certificates of a cluster end on one day, whenever each is renewed', async () => {
  const dayMs = 86_400_000;
  const renewals = fc.array(fc.tuple(fc.nat(), fc.nat(40 * dayMs)), { maxLength: 30 });
  const property = fc.property(fc.integer({ min: 1, max: 256 }), renewals, (nodes, later) => {
    const ends: number[] = [];
    let nowMs = 0;
    for (const [pick, passedMs] of [...Array.from({ length: nodes }, (_, i) => [i, 0]), ...later]) {
      nowMs += passedMs;
      const others = ends.toSpliced(pick % nodes, 1);
      const days = staggeredDays(nowMs, others, nodes);
      const endMs = nowMs + days * dayMs;
      ends[pick % nodes] = endMs;
      expect(days > 90 && days <= serverDaysMax).toBe(true);
      expect(others.filter((other) => Math.abs(other - endMs) < (nodes <= 12 ? 29 : 0.5) * dayMs)).toEqual([]);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 20 });
});
