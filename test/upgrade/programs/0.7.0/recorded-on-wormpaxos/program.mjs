import { readFileSync } from 'node:fs';
import { S, service } from 'ironkeel';

// The node stores this build, with the file that it reads.
const { fee } = JSON.parse(readFileSync(new URL('./prices.json', import.meta.url), 'utf8'));

export default service({
  name: 'fees',
  init: { total: 0 },
  requests: {
    charge: {
      args: { net: S.int(1, 1000) },
      returns: S.nat,
      apply: ({ total }, { net }) => [{ total: Math.min(1_000_000, total + net + fee) }, net + fee],
    },
    total: { returns: S.nat, read: ({ total }) => total },
  },
});
