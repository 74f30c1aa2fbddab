/** A simulated client that deletes so many keys at once that the store removes them over several ticks. */
import { deleteRequest, grantRequest, leaseRequest, noLease, txnRequest } from '../api/messages.js';
import type { World } from './clients.js';

/** Below etcd's limit of 128 operations. */
const putsPerTxn = 100;

/** Writes keys that the other clients' ranges and watches cover, and deletes them by their range or their lease. */
export const startLargeDeletes = (world: World): void => {
  const { random, pickGateway, hasLeases, isHealed, after } = world;
  if (isHealed()) return;
  if (!hasLeases()) {
    after(random.int(20, 200), () => startLargeDeletes(world));
    return;
  }
  const gateway = pickGateway();
  const done = (): void => undefined;
  const lease = random.pick([noLease, '1000000']);
  const deleteAll = (): void => {
    if (lease === noLease)
      gateway.operate('deleteRange', { done, request: deleteRequest.encode({ key: 'b/', rangeEnd: 'b0' }) });
    else gateway.changeLease('revoke', { done, request: leaseRequest.encode({ id: lease }) });
  };
  let unanswered = random.pick([3, 11]);
  // The puts go out together, because another client would soon delete the first keys. The monitor checks each reply.
  const putAll = (): void => {
    for (let txn = unanswered; txn > 0; txn--) {
      const success = Array.from({ length: putsPerTxn }, (_, i) => ({ put: { key: `b/${txn}/${i}`, lease } }));
      gateway.operate('txn', {
        request: txnRequest.encode({ success }),
        done: () => --unanswered === 0 && deleteAll(),
      });
    }
  };
  if (lease === noLease) putAll();
  else gateway.grant({ request: grantRequest.encode({ id: lease, ttl: 4 }), done: putAll }, lease);
};
