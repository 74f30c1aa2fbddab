/** What invented stores are not asked for. */
import type { StoreSession } from '../../src/redis/store.js';

const fail = (): never => {
  throw new Error('nobody asks this store for that');
};

/** Throws where it is asked all the same. */
export const unasked: Pick<StoreSession, 'all' | 'keys' | 'randomKey' | 'clear'> = {
  ...{ all: fail, keys: fail, randomKey: fail, clear: fail },
};
