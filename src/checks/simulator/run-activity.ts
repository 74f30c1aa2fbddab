/** Collects a run's activity for the report: the checks that applied, and each node's last action and state. */
import { ignoring } from '../../protocol/actions.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { HistoryVerdict } from '../linearizability/index.js';
import { uncheckedModel } from '../linearizability/models/unchecked.js';
import type { Healed } from './checkers/progress.js';
import type { RunResult } from './run-result.js';
import type { SimulatedCluster, SimulatedSystem } from './simulated-system.js';
import { stranger } from './users/environment.js';

/** The maximum printed lengths of a state's field and of an action in a report. */
const fieldMax = 400;
const actionMax = 300;

/** Field by field, so that one large field does not hide the others. */
const stateWords = (state: unknown): string => {
  if (typeof state !== 'object' || state === null) return showValue(state, fieldMax);
  return Object.entries(state)
    .map(([field, value]) => `${field}: ${showValue(value, fieldMax)}`)
    .join(', ');
};

export class RunActivity<T extends SystemTypes> {
  /** Set by the run once it has judged the clients' history. */
  history: HistoryVerdict | undefined;
  /** Set by the run once it demands the system's liveness goal. */
  checksLiveness = false;
  readonly #system: SimulatedSystem<T>;
  readonly #cluster: SimulatedCluster<T>;
  readonly #nodes: ReadonlySet<EndPoint>;
  readonly #lastActions = new Map<EndPoint, { readonly step: T['step']; readonly atMs: number }>();
  readonly #furtherChecks: RunResult['checked'];
  #replies = 0;

  constructor(system: SimulatedSystem<T>, cluster: SimulatedCluster<T>, furtherChecks?: RunResult['checked']) {
    this.#furtherChecks = furtherChecks;
    this.#system = system;
    this.#cluster = cluster;
    this.#nodes = new Set([...cluster.hosts, ...(cluster.libraries ?? [])]);
  }

  observe({ host, step, sends }: Transition<T>, atMs: number): void {
    // A stuck node keeps ignoring retries, which says nothing about the cause.
    if (step.tag !== ignoring) this.#lastActions.set(host, { step, atMs });
    for (const { target } of sends) if (target !== stranger && !this.#nodes.has(target)) this.#replies++;
  }

  /** Each node's last action and state. */
  nodeLines({ running, stateOf }: Healed<T['state']>, nowMs: number): readonly string[] {
    const { strip } = this.#system.definition.refinement.trace;
    return [...this.#nodes].flatMap((node) => {
      const last = this.#lastActions.get(node);
      const action = last && `${showValue(last.step, actionMax)}, ${Math.round(nowMs - last.atMs)} ms ago`;
      return [
        `  ${node}${running.includes(node) ? '' : ' (down)'}`,
        `    last action: ${action ?? 'none'}`,
        `    state: ${stateWords(strip(stateOf(node)))}`,
      ];
    });
  }

  result(): Pick<RunResult, 'checked' | 'completed' | 'aborted'> {
    const { invariants, refinement } = this.#system.model(this.#cluster.constants);
    const { runsProtocol, refinement: ofHosts } = this.#system.definition;
    const history = this.history?.answer === 'linearizable' ? this.history : undefined;
    // A history without a reply is linearizable under any model.
    const counts = history?.completed && Object.values(history.completed);
    const isEmpty = history?.isEmpty ?? counts?.every((count) => count === 0) ?? false;
    return {
      checked: {
        'host refinement': runsProtocol !== true,
        invariants: invariants.length + (ofHosts.stepInvariants?.length ?? 0) > 0,
        'spec refinement': refinement.service.unspecified !== true,
        linearizability: history !== undefined && history.model !== uncheckedModel.name && !isEmpty,
        liveness: this.checksLiveness,
        ...this.#furtherChecks,
      },
      ...(this.#cluster.clients.length > 0 &&
        this.history?.answer !== 'unknown' && { completed: history?.completed ?? { reply: this.#replies } }),
      ...(history?.aborted && { aborted: history.aborted }),
    };
  }
}
