/** Chooses the few steps of a long execution that explain its stall. */
import type { SystemTypes } from '../../refinement/system-types.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import type { ShownWindow } from './counterexample-results.js';
import { LastChanges } from './last-changes.js';
import { RequestTrail } from './request-trail.js';
import type { ExecutedStep } from './scheduled-run.js';

/** With the trail of a request, only this many other changes are shown. */
const otherChangesMax = 3;

export class StallCauses<T extends SystemTypes> {
  readonly #changes: LastChanges<T>;
  readonly #trail: RequestTrail<T> | undefined;
  readonly #strip: (state: T['state']) => unknown;

  constructor(
    { definition }: SimulatedSystem<T>,
    hosts: readonly EndPoint[],
    { evidence }: Pick<Violation, 'evidence'>,
  ) {
    const { codec, trace } = definition.refinement;
    const [client]: readonly unknown[] = Array.isArray(evidence.waitingClients) ? evidence.waitingClients : [];
    this.#changes = new LastChanges(hosts);
    this.#trail = typeof client === 'string' ? new RequestTrail(client as EndPoint, hosts, codec.encode) : undefined;
    this.#strip = trace.strip;
  }

  add(step: ExecutedStep<T>): void {
    this.#changes.add(step);
    this.#trail?.add(step);
  }

  get shown(): Pick<ShownWindow, 'lastChanges' | 'request'> {
    const stripped = <A extends { readonly step: ExecutedStep<T> }>({ step, ...rest }: A) => ({
      ...rest,
      step: { ...step, before: this.#strip(step.before), after: this.#strip(step.after) },
    });
    const { changes } = this.#changes;
    const steps = this.#trail?.steps ?? [];
    if (this.#trail === undefined || steps.length === 0) return { lastChanges: changes.map(stripped) };
    const others = changes.filter(({ number }) => !steps.some((one) => one.number === number));
    return {
      request: { client: this.#trail.client, steps: steps.map(stripped) },
      lastChanges: others.slice(-otherChangesMax).map(stripped),
    };
  }
}
