/**
 * Checks that readiness tells the truth. A recovered cluster must reach its quorum, and once a majority has lost its
 * disks, no node may stay ready while requests go unanswered.
 */
import type { Random } from '../../../platform/random.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { SimulatedNode } from '../machine/simulated-node.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import type { ClientProgram } from '../simulated-system.js';
import type { Progress } from './progress.js';
import { readiness, whyUnready } from './readiness.js';

/** The parts of a run whose other checks have ended. */
export interface ServingParts<T extends HostTypes> {
  readonly nodes: ReadonlyMap<EndPoint, SimulatedNode<T>>;
  readonly running: readonly EndPoint[];
  readonly probes: readonly NonNullable<ClientProgram<unknown>['restingUsers']>[];
  readonly time: VirtualTime;
  readonly random: Random;
  /** Returns a function that restarts the host on an empty disk, or `undefined` if it must keep running. */
  readonly wiperOf: (host: EndPoint) => (() => void) | undefined;
}

/** A real node polls its peers once a second. */
const pollMs = 50;

const within = { withinSteps: 50_000, withinMs: 10_000 };

/** The goals, in order. Each is created once the one before it is reached. */
export function* readyMeansServing<T extends HostTypes>(parts: ServingParts<T>): Generator<Progress, void> {
  const { nodes, running, probes, time, random, wiperOf } = parts;
  const isReady = (host: EndPoint): boolean => {
    const { health, quorum, hasEntered } = nodes.get(host) as SimulatedNode<T>;
    return hasEntered && quorum.isReached && health !== undefined && whyUnready(health) === undefined;
  };
  let polls = 0;
  const poll = (): void => {
    polls++;
    for (const host of running) nodes.get(host)?.askPeers();
    time.after(pollMs, poll);
  };
  poll();
  const noQuorum = (host: EndPoint): string | undefined =>
    nodes.get(host)?.quorum.isReached ? undefined : 'it has no quorum';
  yield readiness(running, (host) => nodes.get(host)?.health, within, noQuorum);

  const ready = running.filter(isReady);
  if (ready.length === 0) return;
  const survivor = random.pick(ready);
  const { members = [], quorum = 0 } = nodes.get(survivor)?.health ?? {};
  const others = members.filter((host) => host !== survivor && running.includes(host));
  const victims = others.filter((host) => wiperOf(host) !== undefined).slice(0, members.length - quorum + 1);
  if (members.length - victims.length >= quorum) return;
  for (const host of victims) wiperOf(host)?.();
  for (const probe of probes) probe.askAgain();
  // Peers that are still starting count for no quorum, so a wrong readiness shows only once they have been polled.
  let polledAt = Infinity;
  const isSettled = (): boolean => {
    if (victims.every((host) => nodes.get(host)?.begun)) polledAt = Math.min(polledAt, polls + 3);
    return polls >= Math.min(polledAt, within.withinMs / pollMs / 2);
  };
  const misleading = (): readonly EndPoint[] =>
    probes.every(({ rests }) => rests) ? [] : members.filter((host) => running.includes(host) && isReady(host));
  yield {
    ...within,
    reached: () => isSettled() && misleading().length === 0,
    waitingFor: () =>
      misleading().map(
        (host) => `${host} to get a request answered, or to stop being ready, after ${victims} lost their disks`,
      ),
  };
}
