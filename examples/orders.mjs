/** A service that emits an event for each order (docs/http.md). */
import { S, service } from 'ironkeel';

export default service({
  name: 'shop',
  init: { orders: 0 },
  events: { sold: S.struct({ order: S.nat, count: S.nat }) },
  consumers: ['mail'],
  requests: {
    buy: {
      args: { count: S.int(1, 100) },
      returns: S.nat,
      apply: ({ orders }, { count }, { emit }) => {
        emit('sold', { order: orders + 1, count });
        return [{ orders: orders + 1 }, orders + 1];
      },
    },
  },
});
