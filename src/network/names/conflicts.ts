/** Finds mistakes in a list of members that show only once their names are resolved. */
import { addressOf, type EndPoint, isHostName, joinAddress, portOf } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { addressesOf, type Resolver } from './resolver.js';

/**
 * One sentence about the first two members that share an IP address and a port; `undefined` if none do. `resolved`
 * gives the addresses of a host name, as far as they are known.
 */
export const conflictAmong = (
  members: readonly EndPoint[],
  resolved: (host: string) => readonly string[],
  nameOf: (member: EndPoint) => string = (member) => member,
): string | undefined => {
  const owners = new Map<string, EndPoint>();
  for (const member of new Set(members)) {
    const host = addressOf(member);
    for (const address of isHostName(host) ? resolved(host) : [host]) {
      const place = joinAddress(address, portOf(member));
      const owner = owners.get(place);
      if (owner !== undefined)
        return `${nameOf(owner)} and ${nameOf(member)} both resolve to ${place}: give one of them another port or host in the cluster configuration, or correct the DNS records`;
      owners.set(place, member);
    }
  }
  return undefined;
};

/** The addresses of those host names among `members` that resolve within `timeoutMs`. */
export const resolveAll = async (
  members: readonly EndPoint[],
  timeoutMs: number,
  resolve?: Resolver,
): Promise<(host: string) => readonly string[]> => {
  const found = new Map<string, readonly string[]>();
  const abort = new AbortController();
  const lookups = [...new Set(members.map(addressOf).filter(isHostName))].map(async (host) => {
    const addresses = await addressesOf(host, resolve, abort.signal);
    if (E.isRight(addresses)) found.set(host, addresses.right);
  });
  await new Promise<void>((done) => {
    const timer = setTimeout(done, timeoutMs);
    void Promise.all(lookups).then(() => done(clearTimeout(timer)));
  });
  abort.abort();
  return (host) => found.get(host) ?? [];
};
