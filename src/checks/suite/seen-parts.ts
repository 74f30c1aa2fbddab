/**
 * Tests that the judge compares all of the protocol's state (src/REDUCTION.md, "Judging by the change"). Each part of
 * a reached state is mutated, and the comparison with the host must fail.
 */
import { ComponentComparison } from '../../refinement/host/component-comparison.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { equalValues, showValue } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { alterationsOf, partsOf } from './parts.js';
import type { Runs } from './runs.js';
import { type SuiteCase, SuiteFailure } from './suite-case.js';

/** Sampling period in protocol steps. The cost of a sample grows with the state's size. */
const period = 4;

/** Samples the states of consecutive runs. */
export class SeenParts<T extends SystemTypes> {
  /** The instrumented system. Its runs are the same as the original's. */
  readonly watched: SimulatedSystem<T>;
  readonly #system: SimulatedSystem<T>;
  readonly #hosts = new Map<EndPoint, T['host']>();
  /** How often each path was seen. */
  readonly #met = new Map<string, number>();
  readonly #altered = new Set<string>();
  /** The paths that held something other than the node's own address, which a host need not store. */
  readonly #variable = new Set<string>();
  /** The path of each alteration that the comparison missed, by its description. */
  readonly #unseen = new Map<string, string>();
  readonly #comparison: ComponentComparison<T['host'], T['state']>;
  #transitions = 0;

  constructor(system: SimulatedSystem<T>) {
    const { definition, reached } = system;
    this.#system = system;
    this.#comparison = new ComponentComparison(definition.refinement.components);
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
        if (this.#transitions++ % period === 0) this.#look(transition.host, transition.after);
        return reached(transition);
      },
    };
  }

  /** The paths of all mutated parts. */
  get altered(): readonly string[] {
    return [...this.#altered].sort();
  }

  /** The mutations that the comparison missed. */
  get unseen(): readonly string[] {
    return [...this.#unseen].flatMap(([description, path]) => (this.#variable.has(path) ? [description] : [])).sort();
  }

  #look(me: EndPoint, state: T['state']): void {
    const host = this.#hosts.get(me);
    // The host has finished its whole step, so it need not match the intermediate protocol states.
    if (!this.#equal(host, state)) return;
    const { trace } = this.#system.definition.refinement;
    for (const { path, value, put } of partsOf(trace.strip(state))) {
      if (value !== me) this.#variable.add(path);
      const met = (this.#met.get(path) ?? 0) + 1;
      if (path !== '') this.#met.set(path, met);
      // Mutate at occurrences 1, 2, 4, ..., which covers early and late states cheaply.
      if (path === '' || (met & (met - 1)) !== 0 || this.#isExcepted(path)) continue;
      for (const [change, altered] of alterationsOf(value)) {
        const other = this.#otherState(state, put(altered));
        if (other === undefined) continue;
        this.#altered.add(path);
        if (this.#equal(host, other)) this.#unseen.set(`${path}: ${change}`, path);
      }
    }
  }

  /**
   * Restores a state from the mutated stored form `stored`. Returns `undefined` if `restore` rejects or ignores the
   * mutation, as it may for the wrapper around a nested system's state. The values inside such a wrapper are still
   * tested, because they are mutated separately.
   */
  #otherState(state: T['state'], stored: unknown): T['state'] | undefined {
    const { trace } = this.#system.definition.refinement;
    try {
      const other = trace.restore(state, stored);
      return equalValues(trace.strip(other), trace.strip(state)) ? undefined : other;
    } catch {
      // `stored` is not a valid state. If every mutation ends here, the test case fails because nothing was compared.
      return undefined;
    }
  }

  #isExcepted(path: string): boolean {
    const names = path.split('.');
    return Object.keys(this.#system.exceptions?.uncompared ?? {}).some((pattern) =>
      pattern.split('.').every((name, i) => name === names[i] || (name === '*' && i < names.length)),
    );
  }

  #equal(host: T['host'], state: T['state']): boolean {
    try {
      return E.isRight(this.#comparison.full(host, state));
    } catch {
      // A judge that throws refuses the step.
      return false;
    }
  }
}

/** `runs` must simulate `parts.watched`. */
export const partsCase = <T extends SystemTypes>(parts: SeenParts<T>, runs: Runs): SuiteCase => ({
  name: 'the judge compares every part of the protocol state',
  run: async () => {
    const found = (await runs.all()).find((run) => run.found !== undefined)?.found;
    if (parts.altered.length === 0) {
      const cause =
        found === undefined ? '' : `; the first violation was "${found.rule}": ${showValue(found.evidence, 500)}`;
      throw new SuiteFailure(`no run reached a state with parts to compare${cause}`);
    }
    if (parts.unseen.length > 0)
      throw new SuiteFailure(
        `no component of the abstraction function detects these changes:\n${parts.unseen.join('\n')}\nAdd a component, or state a reason in the simulation's exceptions.uncompared.`,
      );
  },
});
