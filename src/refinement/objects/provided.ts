/** Checks a cluster against the object that it provides, by adding the monitor as ghost history and an invariant. */
import type { CallMessage, ReturnMessage } from '../../network/codec/object-schema.js';
import { violated } from '../../spec/check.js';
import { outOfBudget } from '../check-kind.js';
import { type ClusterModel, ofHistory, type Tagged } from '../cluster/cluster.js';
import { type MonitorState, monitorOf } from './monitor.js';
import type { AtomicObject } from './object.js';

/** The monitor's state is a field of the system's own history, so that the system's checks keep their types. */
interface Monitored {
  objectMonitor: MonitorState;
}

/** The name of the invariant that `provides` adds. */
export const providedInvariant = ({ name }: Pick<AtomicObject, 'name'>): string =>
  `calls and returns are linearizable as a ${name}`;

/** `copyHistory` for a history that also holds a monitor. */
export const copyingMonitor =
  <G>(copyHistory: (history: G) => G) =>
  (history: G): G =>
    Object.assign(copyHistory(history) as G & object, { objectMonitor: (history as Monitored).objectMonitor });

/** `model` with the monitor of `object`. A call opens when a node acts on it, and closes when the node returns it. */
export const providing = <S, M extends Tagged, G, Spec, SpecStep>(
  object: AtomicObject,
  model: ClusterModel<S, M, G, Spec, SpecStep>,
): ClusterModel<S, M, G, Spec, SpecStep> => {
  const monitor = monitorOf(object);
  const linearizable = ofHistory<S, M, G>(
    providedInvariant(object),
    `the spec of the object ${object.name}`,
    ({ history }) => (history as Monitored).objectMonitor.broken ?? undefined,
  );
  const check: typeof linearizable.check = (cluster) => {
    const { broken, isUndecided } = (cluster.history as Monitored).objectMonitor;
    return isUndecided ? violated(outOfBudget, linearizable.name, { ...broken }) : linearizable.check(cluster);
  };
  return {
    ...model,
    history: (hosts) => {
      const history = model.history(hosts);
      if (typeof history !== 'object' || history === null)
        throw new TypeError(`a system that provides ${object.name} needs an object as its history: return {}`);
      return Object.assign(history, { objectMonitor: monitor.init });
    },
    remember: (history, change, cluster) => {
      model.remember(history, change, cluster);
      const { host, before, after, consumed, sends } = change;
      if (host === undefined) return;
      const monitored = history as Monitored;
      // An ignored call must not stay open, or it could explain a later wrong result.
      if (consumed?.message.tag === object.callTag && (before !== after || sends.length > 0)) {
        const { id, call } = consumed.message as Tagged as CallMessage<string, unknown>;
        monitored.objectMonitor = monitor.called(monitored.objectMonitor, `${consumed.source} ${host} ${id}`, call);
      }
      for (const { target, message } of sends) {
        if (message.tag !== object.returnTag) continue;
        const { id, result } = message as Tagged as ReturnMessage<string, unknown>;
        monitored.objectMonitor = monitor.returned(monitored.objectMonitor, `${target} ${host} ${id}`, result);
      }
    },
    invariants: [...model.invariants, { ...linearizable, check, checkChange: check }],
  };
};
