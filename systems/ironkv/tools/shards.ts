/** IronKV's ranges, their owners and the moves between hosts, for the dashboard and the verdict of `status`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { groupContactsOf } from '../../../src/client/group-transport.js';
import type { ShardsTool } from '../../../src/define/tools/shards.js';
import { UsageError } from '../../../src/platform/outcome.js';
import { E } from '../../../src/spec/prelude.js';
import { coverageOf, silentHosts } from '../client/coverage.js';
import { openClientTransport } from '../client/port.js';
import { type HostStatus, statusOver } from '../client/status.js';
import { clientOptionsFor } from './client-options.js';
import { RangeViews } from './range-views.js';
import { hostId, withHosts } from './ranges.js';

const secondLookMs = 200;

/** Hosts answer at different moments, so a moving range can seem to have two owners, or none although all answer. */
const needsSecondLook = (statuses: readonly HostStatus[]): boolean => {
  const { unserved, contested } = coverageOf([statuses]);
  return contested.length > 0 || (unserved.length > 0 && silentHosts(statuses).length === 0);
};

/** Polls the ranges and moves. It keeps one socket open, so that an encrypted cluster needs no handshake per poll. */
export const shards: ShardsTool = async ({ config }) => {
  const options = clientOptionsFor(config);
  const opened = await openClientTransport(options);
  if (E.isLeft(opened)) throw new UsageError(`Cannot open a client socket: ${opened.left}.`);
  const views = new RangeViews();
  let hosts = options.hosts;
  const look = async (timeoutMs: number): Promise<readonly HostStatus[]> => {
    const statuses = await statusOver(opened.right, hosts, timeoutMs);
    // A host that was added may be the only one left to answer.
    hosts = statuses.map(({ address }) => address);
    return statuses;
  };
  return {
    read: async (timeoutMs) => {
      const looks = [await look(timeoutMs)];
      if (looks.some(needsSecondLook)) {
        await sleep(secondLookMs);
        looks.push(await look(timeoutMs));
      }
      const named = withHosts(config, looks.at(-1) ?? []);
      const { groups = {}, keys } = groupContactsOf(opened.right) ?? {};
      const members = Object.entries(groups).map(
        ([name, addresses]) => [name, addresses.map((address) => ({ address, key: keys?.get(address) }))] as const,
      );
      return { ...views.after(looks, (host) => hostId(named, host)), groups: Object.fromEntries(members) };
    },
    close: () => opened.right.close(),
  };
};
