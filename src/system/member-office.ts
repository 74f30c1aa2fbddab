/** What `ironkeel member` asks of a system whose members can change while it runs. */
import type { EndPoint } from '../spec/endpoint.js';
import type { E } from '../spec/prelude.js';
import type { ClusterConfig } from './cluster-file/cluster-file.js';

/** Who belongs to a cluster, by those who answered. */
export interface MembersTold {
  /** Counted from 1; each change begins another one. */
  readonly configuration: number;
  readonly members: readonly EndPoint[];
  /** Who was added, and does not count yet. */
  readonly awaited: readonly EndPoint[];
  /** The members that answered. */
  readonly answered: readonly EndPoint[];
  /** The parameters that can change while the cluster runs, as they are; none where there are none. */
  readonly parameters?: Readonly<Record<string, number>>;
}

/**
 * Who is to become a member, with its public key where the cluster has keys, who is to be none any more, and new values
 * of parameters.
 */
export interface MemberChange {
  readonly add: { readonly address: EndPoint; readonly key: string } | null;
  readonly remove: EndPoint | null;
  readonly parameters?: Readonly<Record<string, number>>;
}

/**
 * Why a change is not ordered: who is to go is no member, who is to come is one, nobody would be left, an earlier
 * change is under way, those that would be left and answer are no majority, or all is so already.
 */
export type Objection = 'unknown' | 'known' | 'last' | 'under way' | 'standstill' | 'no change';

/** What speaks against `change` where the members are as `told`; `undefined` where nothing does. */
export const objectionTo = (
  told: MembersTold,
  { add, remove, parameters = {} }: MemberChange,
): Objection | undefined => {
  const { members, awaited, answered } = told;
  const rest = members.filter((member) => member !== remove);
  const shrinks = rest.length < members.length;
  if (remove !== null && !shrinks && !awaited.includes(remove)) return 'unknown';
  if (add !== null && rest.includes(add.address)) return 'known';
  if (rest.length === 0) return 'last';
  if (awaited.length > 0 && (add !== null || shrinks)) return 'under way';
  if (shrinks && 2 * rest.filter((member) => answered.includes(member)).length <= rest.length) return 'standstill';
  const isSo = Object.entries(parameters).every(([name, value]) => told.parameters?.[name] === value);
  return add === null && remove === null && isSo ? 'no change' : undefined;
};

/** How far a change came: it is done, or `late`: it was ordered, and may yet be carried out. */
export interface ChangeEnd {
  readonly told: MembersTold;
  readonly late: boolean;
  /** What is left to do of a late one, in words; it goes on by itself where there are none. */
  readonly rest?: string;
}

/** One optional part of a system (`defineSystem`). */
export interface MemberOffice {
  /** Asks all that `config` names. `Left`: one sentence. */
  readonly ask: (config: ClusterConfig, timeoutMs: number) => Promise<E.Either<string, MembersTold>>;
  /**
   * Orders a change of the members that were told, and waits until it is done: who is added counts, and who is removed
   * is not needed any more. `Left`: one sentence, and nothing was changed.
   */
  readonly order: (
    config: ClusterConfig,
    told: MembersTold,
    change: MemberChange,
    timeoutMs: number,
  ) => Promise<E.Either<string, ChangeEnd>>;
}
