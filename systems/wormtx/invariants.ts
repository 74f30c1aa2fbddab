/** WormTX's safety argument. The first manager to decide a transaction takes the step of the spec. */
import { type Change, type ClusterModel, equalValues, everyEntry, everyHost, O } from '../../src/refinement/index.js';
import { type Node, storeOf } from './protocol.js';
import type { Configuration, Message, Tx } from './shared.js';
import { atomicCommit, type Bank, type Decision, keyOf } from './spec.js';

/** The spec's state so far. */
export interface History {
  bank: Bank;
}

const decisionsIn = ({ before, after }: Change<Node, Message>, { decided }: Bank): readonly Decision[] => {
  if (before === undefined || after === undefined || storeOf(after) < 0) return [];
  return after.txs.diff(before.txs).flatMap((tx) => {
    const t = after.txs.get(tx);
    return t === undefined || t.commit === null || decided.has(tx)
      ? []
      : [{ tx, changes: t.commit ? t.changes : null }];
  });
};

const source = 'Gray and Lamport, Consensus on Transaction Commit';

export const txCluster = ({
  roles: { manager },
}: Configuration): ClusterModel<Node, Message, History, Bank, Decision> => {
  const service = atomicCommit(manager);
  const txsOf = (s: Node) => s.txs;
  return {
    history: () => ({ bank: service.init }),
    remember: (history, change) => {
      for (const decision of decisionsIn(change, history.bank)) {
        const next = service.next(history.bank, decision);
        if (O.isSome(next)) history.bank = next.value;
      }
    },
    invariants: [
      everyEntry<Node, Message, History, number, Tx>(
        'no two managers decide differently',
        source,
        txsOf,
        (t, tx, s, _, { history }) => {
          const first = history.bank.decided.get(tx);
          return storeOf(s) >= 0 && t.commit !== null && first && t.commit !== (first.changes !== null)
            ? { tx }
            : undefined;
        },
      ),
      everyEntry<Node, Message, History, number, Tx>(
        'a commit needs a yes from every manager',
        source,
        txsOf,
        (t, tx, s, _, { hosts }) => {
          const agrees = (other: Node): boolean =>
            tx < other.floor ||
            (other.txs.get(tx)?.vote === 'yes' && equalValues(other.txs.get(tx)?.changes, t.changes));
          return storeOf(s) >= 0 && t.commit === true && !manager.every((m) => agrees(hosts.get(m) as Node))
            ? { tx }
            : undefined;
        },
      ),
      everyHost('an unlocked account has the balance of the spec', 'README.md', (s, _, { history: { bank } }) => {
        const prefix = keyOf(storeOf(s), '');
        const named = [...bank.balances.keys()].flatMap((key) =>
          key.startsWith(prefix) ? [key.slice(prefix.length)] : [],
        );
        const account = [...named, ...s.balances.keys()].find(
          (one) => !s.locks.has(one) && (s.balances.get(one) ?? 0) !== (bank.balances.get(prefix + one) ?? 0),
        );
        return account === undefined ? undefined : { account };
      }),
      everyHost('a transaction is forgotten only after every manager has decided it', 'README.md', (s, _, { hosts }) =>
        manager.every((m, store) => s.floor <= ((hosts.get(m) as Node).lows[store] as number))
          ? undefined
          : { floor: s.floor },
      ),
    ],
    refinement: {
      service,
      steps: (_, change, bank) => decisionsIn(change, bank),
      abstract: ({ history }) => history.bank,
    },
  };
};
