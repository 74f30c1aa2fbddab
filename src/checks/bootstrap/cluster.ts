/** The states of the bootstrap model, and the keys that identify them. */
import type { Message } from '../../node/bootstrap/messages.js';
import type { Member } from '../../node/bootstrap/protocol.js';

/** An answer in flight, which may be lost, duplicated or reordered. `from` and `to` are member indices. */
export interface AnswerSent {
  readonly from: number;
  readonly to: number;
  readonly message: Message<'answer'>;
}

export interface Cluster {
  readonly members: readonly Member[];
  /** The answers that could still affect their receivers, sorted by `textOfAnswer`. */
  readonly answers: readonly AnswerSent[];
  /**
   * Ghost state: a sorted list with an entry `RECORD:INDEX` for each bootstrap record that a member ever adopted. An
   * entry stays after the member loses its state, because its packets may still be in flight.
   */
  readonly acted: readonly string[];
  /** How many times members have lost their state. */
  readonly losses: number;
}

/** The model's actions. Members are identified by index. */
export type ClusterStep =
  /** The process ends, and another starts without state. */
  | { readonly tag: 'forget'; readonly member: number }
  /** `member` asks `other`, which answers. */
  | { readonly tag: 'ask'; readonly member: number; readonly other: number }
  /** `member` receives a bootstrap record from `other`, and starts its system if it has a quorum. */
  | { readonly tag: 'hear'; readonly member: number; readonly other: number; readonly birth: string }
  /** The founder receives the empty answers of these incarnations (0 means no answer), and ends its round. */
  | { readonly tag: 'found'; readonly lives: readonly number[] };

/** The index of the founder. */
export const founder = 0;

/** Names a bootstrap record by its incarnation IDs. The name is empty if there is no record. */
export const nameOf = ({ birth }: Pick<Member, 'birth'>): string => birth?.lives.join('.') ?? '';

const texts = new WeakMap<Member, string>();

/** A member's part of the state key. It leaves out `asked`, `different` and the timer. */
export const textOfMember = (m: Member): string => {
  const known = texts.get(m);
  if (known !== undefined) return known;
  const heard = m.heard.map((of) => of?.life ?? 0);
  const text = [m.life, m.question, m.answered, heard, m.found, nameOf(m), m.joined, m.begun, m.refused?.reason].join(
    ' ',
  );
  texts.set(m, text);
  return text;
};

/** An answer's part of the state key. */
export const textOfAnswer = ({ from, to, message }: AnswerSent): string =>
  `${to} ${from} ${message.question} ${message.life} ${nameOf(message)}`;

/** The key by which the model checker deduplicates states. */
export const keyOf = ({ members, answers, acted, losses }: Cluster): string =>
  [losses, ...members.map(textOfMember), ...answers.map(textOfAnswer), ...acted].join('|');

/** The bootstrap records that at least one member still holds. */
export const remembered = ({ members }: Cluster): ReadonlySet<string> =>
  new Set(members.map(nameOf).filter((name) => name !== ''));

/** The bootstrap records that a quorum has ever adopted. Such a cluster may have replied to clients. */
export const served = ({ members, acted }: Cluster): readonly string[] => {
  const births = acted.map((one) => one.slice(0, one.indexOf(':')));
  return [...new Set(births)].filter((birth) => 2 * births.filter((one) => one === birth).length > members.length);
};
