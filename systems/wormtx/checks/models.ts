/**
 * One transaction of WormTX on the spec of the registers, for the model checker. Calls may fail any number of times.
 */
import { endPoint, type Models, PersistentMap, type SystemTypes, sometimes } from '../../../src/index.js';
import type { History } from '../invariants.js';
import { type Node, storeOf } from '../protocol.js';
import { type Configuration, type Message, type Purpose, variants } from '../shared.js';

type Types = SystemTypes & { constants: Configuration; state: Node; message: Message; history: History };

const textOf = ({ op, tx, store }: Purpose): string => `${op} ${tx} ${store}`;

/** Numbers the open calls in the order of their purposes. The results of a decided transaction's calls are not used. */
const renumberCalls = (s: Node): readonly [Node, (id: number) => number | undefined] => {
  const matters = ({ op, tx }: Purpose): boolean => op === 'alloc' || op === 'trim' || s.txs.get(tx)?.commit === null;
  const open = [...s.calls]
    .filter(([, purpose]) => matters(purpose))
    .sort(([, a], [, b]) => textOf(a).localeCompare(textOf(b)));
  const ids = new Map(open.map(([id], i) => [id, i]));
  const calls = PersistentMap.of(open.map(([, purpose], i) => [i, purpose] as const));
  return [{ ...s, calls, nextCall: open.length }, (id) => ids.get(id)];
};

/**
 * A client sends one transaction, and every manager may time out at any moment. Without `trims`, the model ends at
 * the first tick, so that nothing is reported or trimmed.
 */
export const txModel = <T extends Types>(
  models: Models<T>,
  variant: (typeof variants)[number],
  managers: number,
  trims: boolean,
) => {
  const manager = Array.from({ length: managers }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const coordinator = variant <= 'D' ? [endPoint('10.0.3.1:7000')] : [];
  const nodes = [...manager, ...coordinator];
  const parameters = {
    variant: variants.indexOf(variant),
    segmentLength: 1,
    openMax: 1,
    retained: 0,
    voteTimeoutMs: 0,
    tickMs: trims ? 0 : 1,
  };
  const changes = manager.map((_, store) => ({ store, account: 'a', amount: 1 }));
  const isDecided = (commit: boolean, history: unknown): boolean => {
    const decision = (history as History).bank.decided.get(0);
    return decision !== undefined && (decision.changes !== null) === commit;
  };
  return (models as unknown as Models<Types>).protocolModel({
    name: `WormTX ${variant} with ${managers} managers`,
    constants: { nodes, roles: { manager, coordinator }, parameters },
    hosts: nodes,
    within: ({ hosts }) => [...hosts.values()].every((state) => (state as Node).tickAtMs === 0),
    clientPackets: manager.slice(0, variant === 'F' ? managers : 1).map((target) => ({
      source: endPoint('10.0.1.1:9000'),
      target,
      message: { tag: 'commit', tx: 0, changes } as const,
    })),
    // The client has begun its number.
    prepared: (state) => (storeOf(state) === 0 ? { ...state, top: 1 } : state),
    rebootsMax: 0,
    promptReturns: true,
    copyHistory: (history) => ({ ...(history as History) }),
    renumberCalls: (state) => renumberCalls(state as Node),
    // In variant F, a single manager votes when the request arrives, so nothing can abort.
    properties: (variant === 'F' && managers === 1 ? [true] : [true, false]).map((commit) =>
      sometimes(commit ? 'commit' : 'abort', ({ history }) => isDecided(commit, history)),
    ),
  });
};
