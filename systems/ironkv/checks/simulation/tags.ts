/**
 * Runs whose keys have tags. Their administrators put no bound inside one, but moves do, piece by piece. No such bound
 * may survive a restore, or the rebalancer's work after the faults have healed.
 */
import { withReplyCheck } from '../../../../src/checks/key-value/reply-check.js';
import { followedBy, type Healed, type Progress } from '../../../../src/checks/simulator/checkers/progress.js';
import type { SimulatedCluster } from '../../../../src/checks/simulator/simulated-system.js';
import { entryBytes } from '../../../../src/key-value/quota.js';
import { defaultPlacements, placementTerm } from '../../../../src/operations/backup/placements.js';
import type { Violation } from '../../../../src/spec/check.js';
import { E } from '../../../../src/spec/prelude.js';
import { type Owner, sumOf } from '../../client/balance/owners.js';
import { planFor } from '../../client/balance/plan.js';
import { type DelegationMap, rangeAt } from '../../protocol/delegation-map.js';
import type { HostState } from '../../protocol/protocol.js';
import { type Carried, ironkvSnapshots } from '../../refinement/snapshots.js';
import type { KvTypes } from '../../refinement/types.js';
import type { SimulatedAdministrator } from './administrator.js';
import type { Keys } from './draw.js';

const tags = ['a{1}', 'a{2}', 'm{1}'];

/** Three tags among a few other keys, and bounds that separate no keys of a tag. */
export const taggedKeys: Keys = {
  keys: ['a', 'b', 'z', ...tags.flatMap((tag) => ['', 'a', 'b', 'c', 'd'].map((rest) => tag + rest))],
  bounds: ['', 'a{1}', 'a{2}', 'a{2~', 'm{1}', 'z'],
};

/** Written apart from shared/tags.ts, on which the code under test relies. */
const isInsideTag = (bound: string): boolean => tags.some((tag) => bound.startsWith(tag) && bound !== tag);

const boundsInsideTags = (map: DelegationMap): readonly string[] => map.map(({ lo }) => lo).filter(isInsideTag);

const ownerFrom = ({ index, constants, map, table, quota }: HostState): Owner => {
  const parts = map.flatMap(({ host }, position) => {
    if (host !== index) return [];
    const { lo, hi } = rangeAt(map, position);
    const pairs = [...table].filter(([key]) => key >= lo && (hi === null || key < hi));
    return [{ lo, hi, bytes: sumOf(pairs, ([key, value]) => entryBytes(key, value)) }];
  });
  const { usedBytes = 0, limitBytes = Infinity } = quota ?? {};
  const { me } = constants;
  return {
    host: index,
    address: me,
    name: me,
    isLeaving: false,
    reportsSizes: true,
    isMeasured: false,
    usedBytes,
    limitBytes,
    parts,
  };
};

/** Carries out the rebalancer's plans until each tag has one owner, or is reported as too large for any. */
const tagsJoined = (administrator: SimulatedAdministrator, { running, stateOf }: Healed<HostState>): Progress => {
  let split: readonly string[] = [];
  const reached = (): boolean => {
    const states = running.map(stateOf).filter(({ index, roster }) => roster.hosts[index]?.standing === 'member');
    if (!administrator.rests || states.some(({ moves, held }) => moves.length + held.size > 0)) return false;
    const owners = states.map(ownerFrom);
    const { moves, oversized } = planFor(owners);
    const starts = owners.flatMap(({ parts }) => parts.map(({ lo }) => lo));
    split = starts.filter((lo) => isInsideTag(lo) && !oversized.some((text) => text.includes(lo.slice(0, 4))));
    const move = moves.find(({ reason }) => reason === 'tag');
    // The simulator asks only after a host's step, and none may follow the reply that ends this move.
    if (move !== undefined) administrator.move(move.from.address, move.lo, move.hi, move.to.address, reached);
    return split.length === 0 && move === undefined;
  };
  const waitingFor = (): readonly string[] => [`the rebalancer to remove the bounds inside tags: ${split.join(', ')}`];
  return { withinSteps: 20_000, withinMs: 10_000, reached, waitingFor };
};

/** Restores the hosts' current states, with each default placement. */
const restoreViolation = (states: readonly HostState[]): Violation | undefined => {
  const [first] = states as readonly [HostState];
  const nodes = states.map(({ constants: { me } }) => ({ id: me, address: me }));
  const saved = states.map((state, index) => ({ index, state }));
  const made = ironkvSnapshots.portable?.exported(first, saved, { nodes, application: null, parameters: {} }, []);
  if (made === undefined || E.isLeft(made)) return undefined;
  const { placements, wholeTags } = defaultPlacements([{ facts: { terms: [placementTerm] } }]);
  for (const placement of placements) {
    // Without a quota, because a restore may split a tag if the keys would not fit otherwise.
    const request = { placements: [placement], wholeTags, memoryBytesMax: Infinity, limitFor: () => Infinity };
    const placed = ironkvSnapshots.portable?.placed?.(first, made.right.state, request);
    const bounds = boundsInsideTags((placed?.exported as Carried | undefined)?.map ?? []);
    if (bounds.length > 0)
      return { code: 'RESTORE_WRONG', rule: 'a restore puts no bound inside a tag', evidence: { placement, bounds } };
  }
  return undefined;
};

/** Adds both checks to a cluster whose clients use `taggedKeys`. */
export const withTagChecks = (
  cluster: SimulatedCluster<KvTypes>,
  administrator: SimulatedAdministrator,
): SimulatedCluster<KvTypes> => {
  const states = new Map<string, HostState>();
  let violation: Violation | undefined;
  let restores = 0;
  const checked = withReplyCheck(cluster, {
    handled: ({ before, after }) => {
      if (after === undefined) return;
      states.set(after.constants.me, after);
      if (before?.map === after.map || boundsInsideTags(after.map).length === 0) return;
      restores++;
      violation ??= restoreViolation([...states.values()]);
    },
    judge: () => violation,
    selfTests: {},
    counts: () => ({ 'restore while a tag is on two hosts': restores }),
  });
  const { progress } = cluster;
  if (progress === undefined) return checked;
  return { ...checked, progress: (healed) => followedBy(progress(healed), () => tagsJoined(administrator, healed)) };
};
