/**
 * Whether the comparison of a host with the protocol's state looks at all of that state (docs/reduction.md, "Judging by
 * the change"): in the states that runs reach, each part is made another, and the comparison must notice.
 */
import { ComponentComparison } from '../../refinement/host/component-comparison.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { alterationsOf, partsOf } from './parts.js';
import type { Runs } from './runs.js';
import { type SuiteCase, SuiteFailure } from './suite-case.js';

/** Protocol steps from one look to the next: a look costs as much as the state is large. */
const period = 4;

/** Looks at the states of runs, one run after the other. */
export class SeenParts<T extends SystemTypes> {
  /** The system, watched: its runs are those of the system given. */
  readonly watched: SimulatedSystem<T>;
  readonly #system: SimulatedSystem<T>;
  readonly #hosts = new Map<EndPoint, T['host']>();
  /** By path, how often it was there. */
  readonly #met = new Map<string, number>();
  readonly #unseen = new Set<string>();
  #transitions = 0;

  constructor(system: SimulatedSystem<T>) {
    const { definition, reached } = system;
    this.#system = system;
    this.watched = {
      ...system,
      definition: {
        ...definition,
        createHost: (constants, me) => {
          const host = definition.createHost(constants, me);
          this.#hosts.set(me, host);
          return host;
        },
      },
      reached: (transition) => {
        if (this.#transitions++ % period === 0) this.#look(this.#hosts.get(transition.host), transition.after);
        return reached(transition);
      },
    };
  }

  /** The paths of all parts that were made others. */
  get altered(): readonly string[] {
    return [...this.#met.keys()].sort();
  }

  /** What was done, and where, without being noticed. */
  get unseen(): readonly string[] {
    return [...this.#unseen].sort();
  }

  #look(host: T['host'], state: T['state']): void {
    // The host is where its whole step led: the states in between are not its own.
    if (!this.#equal(host, state)) return;
    const { trace } = this.#system.definition.refinement;
    for (const { path, value, put } of partsOf(trace.strip(state))) {
      const met = (this.#met.get(path) ?? 0) + 1;
      if (path !== '') this.#met.set(path, met);
      // The first, the second, the fourth: early and late ones, and few.
      if (path === '' || (met & (met - 1)) !== 0) continue;
      for (const [change, altered] of alterationsOf(value))
        if (this.#equal(host, trace.restore(state, put(altered)))) this.#unseen.add(`${path}: ${change}`);
    }
  }

  #equal(host: T['host'], state: T['state']): boolean {
    const { components } = this.#system.definition.refinement;
    try {
      return E.isRight(new ComponentComparison(components).full(host, state));
    } catch {
      // A judge that throws refuses the step.
      return false;
    }
  }
}

/** `runs` are those of what `parts` watches. */
export const partsCase = <T extends SystemTypes>(parts: SeenParts<T>, runs: Runs): SuiteCase => ({
  name: 'the judge compares every part of the protocol state',
  run: async () => {
    await runs.all();
    if (parts.altered.length === 0) throw new SuiteFailure('no run reached a state with parts to compare');
    if (parts.unseen.length > 0)
      throw new SuiteFailure(
        `no component of the abstraction function detects these changes:\n${parts.unseen.join('\n')}`,
      );
  },
});
