/** How groups switch to later versions of the inner protocol (GROUPS.md, "Versions"). */
import type { Versions } from '../../../../src/index.js';
import type { Inner } from '../../protocol/groups/entries.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import type { InnerMessage, ReplicatedMessage } from '../../shared/groups/messages.js';

/** The `versions` of the inner system. */
export type InnerVersions = Versions<unknown, unknown, InnerMessage> | undefined;

/** The version that the inner host runs from a group's first entry on. */
export const startVersionOf = (versions: InnerVersions): number =>
  versions?.inGroups?.startVersion ?? versions?.current ?? 1;

/** A member is at version 1 until its inner host leaves the version at which it started. Then both have the same. */
export const memberVersion = (versions: InnerVersions, innerVersion = 1): number =>
  innerVersion > startVersionOf(versions) ? innerVersion : 1;

/** What a member's protocol and host know of the inner versions. */
export const innerVersions = (
  versions: InnerVersions,
): Pick<Inner, 'versionOf' | 'clockAction' | 'earlyAppendsSince' | 'verifiedCopiesSince'> => {
  const { clockChange: change, earlyAppendsSince, verifiedCopiesSince } = versions?.inGroups ?? {};
  return {
    ...(versions?.switchover && { versionOf: versions.switchover.active }),
    ...(change && { clockAction: (version) => (version >= change.since ? change.action : undefined) }),
    ...(earlyAppendsSince !== undefined && { earlyAppendsSince }),
    ...(verifiedCopiesSince !== undefined && { verifiedCopiesSince }),
  };
};

/**
 * The `versions` of the replicated system; `undefined` while it has only one. The leader logs the input like a client's
 * packet. Members exchange whole states, so files are refused if the inner state has changed its form or its rules.
 */
export const groupVersions = (
  versions: InnerVersions,
  { envelope }: Inner,
): Versions<unknown, Member, ReplicatedMessage> | undefined => {
  const start = startVersionOf(versions);
  if (versions?.switchover === undefined || versions.current === start) return undefined;
  const { current, earlier = {}, switchover } = versions;
  const { quota } = switchover;
  const isReadable = (version: number): boolean => {
    const entry = earlier[version];
    return version < start || (entry !== undefined && entry.migrate === undefined && entry.rules === undefined);
  };
  const readable = Array.from({ length: current - 1 }, (_, i) => i + 1).filter(isReadable);
  return {
    current,
    earlier: Object.fromEntries(readable.map((version) => [version, {}])),
    switchover: {
      message: (version) => envelope.wrap(switchover.message(version)),
      ...(quota && { quota: { since: quota.since, message: (bytes) => envelope.wrap(quota.message(bytes)) } }),
      active: ({ machine }) => memberVersion(versions, switchover.active(machine.inner)),
    },
  };
};
