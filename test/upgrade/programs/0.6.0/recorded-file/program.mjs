import { S, service } from 'ironkeel';
import tax from './tax.cjs';

// The node records the CommonJS module and the file that it reads.
export default service({
  name: 'sales',
  init: { total: 0 },
  requests: {
    sell: {
      args: { net: S.int(1, 1000) },
      returns: S.nat,
      apply: ({ total }, { net }) => [
        { total: Math.min(1_000_000, total + tax.gross(net, 'standard')) },
        tax.gross(net, 'standard'),
      ],
    },
    total: { returns: S.nat, read: ({ total }) => total },
  },
});
