/** Reads the whole key space of a store: at one moment if the store can, and otherwise piece by piece. */
import type { StoreSession } from './store.js';

/** Keys that one step of a search looks at, at most. */
export const keysAtOnce = 1000;

type Listing = Parameters<NonNullable<StoreSession['listKeys']>>;

/** Like `listKeys`, but a key that changes meanwhile may be missing, or appear twice. */
export const scanKeys = async (
  session: Pick<StoreSession, 'keys'>,
  ...[prefix, take]: Listing
): Promise<string | undefined> => {
  for (let cursor = '0'; ;) {
    const found = await session.keys(cursor, keysAtOnce, prefix);
    if (typeof found === 'string') return found;
    if (!take(found.keys) || found.next === '0') return undefined;
    cursor = found.next;
  }
};

/** See `StoreSession.listKeys`. */
export const listKeys = (session: StoreSession, ...listing: Listing): Promise<string | undefined> =>
  session.listKeys?.(...listing) ?? scanKeys(session, ...listing);

/** The result of `countKeys`, or an error message. */
export const countOf = async (session: Pick<StoreSession, 'countKeys'>): Promise<number | string> =>
  (await session.countKeys()) ?? 'the keys cannot be counted, because a node did not answer';

/** See `StoreSession.size`. */
export const storeSize = (session: StoreSession): Promise<number | string> => session.size?.() ?? countOf(session);
