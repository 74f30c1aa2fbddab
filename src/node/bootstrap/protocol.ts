/** The bootstrap protocol (README.md). Each action is a function that returns `undefined` if it is not enabled. */
import type { ProtocolHost, Successor } from '../../protocol/protocol.js';
import { equalBytes } from '../../spec/bytes.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { add } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';
import { type BootstrapConstants, differingSettings, digestOfSettings } from './constants.js';
import type { BootstrapMessage, BootstrapRecord, Message, Understudy } from './messages.js';

/** An answer from a member that has no bootstrap record: its incarnation ID and supported wire versions. */
export interface EmptyAnswer {
  readonly life: number;
  readonly oldest: number;
  readonly newest: number;
}

/** Why a member cannot join. `by` is the index of the member that caused the refusal. */
export interface Refusal {
  readonly reason: 'FORGOTTEN' | 'DIFFERENT_TERMS' | 'OTHER_WIRE';
  readonly by: number;
}

export interface Member {
  readonly constants: BootstrapConstants;
  readonly me: EndPoint;
  readonly index: number;
  readonly life: number;
  readonly question: number;
  readonly answered: number;
  readonly asked: readonly number[];
  readonly heard: readonly (EmptyAnswer | null)[];
  readonly found: readonly number[] | null;
  readonly birth: BootstrapRecord | null;
  readonly joined: readonly boolean[];
  readonly begun: boolean;
  readonly refused: Refusal | null;
  readonly different: readonly (readonly string[])[];
  readonly nextAskMs: number;
}

/**
 * A member's actions. `drawn` is a fresh random number. `understudy` is a status from the node's runtime, which the
 * protocol only copies into its reply to an `inquire`.
 */
export type MemberStep =
  | {
      readonly tag: 'process';
      readonly packet: Packet<BootstrapMessage>;
      readonly drawn: number | null;
      readonly understudy?: Understudy;
    }
  | { readonly tag: 'found'; readonly drawn: number }
  | { readonly tag: 'begin' }
  | { readonly tag: 'ask'; readonly timeMs: number };

type Effect = Successor<Member, BootstrapMessage>;

const nothing = (state: Member): Effect => ({ state, sends: [] });

const send = (s: Member, target: EndPoint, message: BootstrapMessage): Packet<BootstrapMessage> => ({
  source: s.me,
  target,
  message,
});

const others = (s: Member): readonly (readonly [EndPoint, number])[] =>
  s.constants.members.map((member, i): [EndPoint, number] => [member, i]).filter(([, i]) => i !== s.index);

const put = <A>(list: readonly A[], at: number, item: A): readonly A[] => list.map((x, i) => (i === at ? item : x));

const isUndecided = (s: Member): boolean => s.birth === null && s.refused === null;

const askingAnew = (s: Member, drawn: number): Member => ({
  ...s,
  question: drawn,
  heard: s.heard.map(() => null),
  nextAskMs: 0,
});

const answerTo = (s: Member, question: number): BootstrapMessage => {
  const { oldest, newest } = s.constants;
  return { tag: 'answer', question, life: s.life, oldest, newest, birth: s.birth };
};

const processAsk = (s: Member, i: number, m: Message<'ask'>, drawn: number | null): Effect | undefined => {
  const target = s.constants.members[i] as EndPoint;
  const { terms } = s.constants;
  if (!equalBytes(m.terms, digestOfSettings(terms))) {
    if (drawn !== null) return undefined;
    return { state: s, sends: [send(s, target, { tag: 'differ', terms, binding: s.birth !== null, returned: false })] };
  }
  const alike: Member =
    (s.different[i] as readonly string[]).length === 0 ? s : { ...s, different: put(s.different, i, []) };
  const isSilent = s.refused !== null || (s.constants.forgotten && s.birth === null);
  if (isSilent) return drawn === null ? nothing(alike) : undefined;
  const known: Member = { ...alike, asked: put(s.asked, i, m.question) };
  // A member that tells the founder that it has no record must not then adopt one from a delayed answer. It therefore
  // changes its own question number whenever the founder's question is new.
  const isNew = s.birth === null && i === 0 && m.question !== s.answered;
  if (isNew !== (drawn !== null)) return undefined;
  const state = drawn === null ? known : askingAnew({ ...known, answered: m.question }, drawn);
  return { state, sends: [send(s, target, answerTo(s, m.question))] };
};

const processAnswer = (s: Member, i: number, m: Message<'answer'>): Member => {
  if (m.question !== s.question) return s;
  const { oldest, newest } = s.constants;
  const { birth, life } = m;
  const joined = put(s.joined, i, true);
  if (s.birth !== null) return birth?.id === s.birth.id ? { ...s, joined } : s;
  if (s.refused !== null) return s;
  if (birth === null) {
    if (m.newest < oldest || m.oldest > newest) return s;
    return { ...s, heard: put(s.heard, i, { life, oldest: m.oldest, newest: m.newest }) };
  }
  if (birth.lives[s.index] !== s.life && !s.constants.returns) return { ...s, refused: { reason: 'FORGOTTEN', by: i } };
  if (birth.wire < oldest || birth.wire > newest) return { ...s, refused: { reason: 'OTHER_WIRE', by: i } };
  return { ...s, birth, joined, nextAskMs: 0 };
};

const processDiffer = (s: Member, i: number, m: Message<'differ'>): Effect => {
  const { terms, members } = s.constants;
  const names = differingSettings(terms, m.terms);
  const different = put(s.different, i, names);
  const isOutvoted = 2 * different.filter((of) => of.length > 0).length > members.length;
  const isRefused = isUndecided(s) && names.length > 0 && (m.binding || isOutvoted);
  const state: Member = { ...s, different, refused: isRefused ? { reason: 'DIFFERENT_TERMS', by: i } : s.refused };
  if (m.returned) return nothing(state);
  const back: BootstrapMessage = { tag: 'differ', terms, binding: s.birth !== null, returned: true };
  return { state, sends: [send(s, members[i] as EndPoint, back)] };
};

const missing = (s: Member): readonly number[] => {
  if (s.begun) return [];
  return others(s).flatMap(([, i]) => ((s.birth === null ? s.heard[i] !== null : s.joined[i]) ? [] : [i]));
};

const process = (s: Member, { packet, drawn, understudy }: MemberStep & { tag: 'process' }) => {
  const { source, target, message: m } = packet;
  if (target !== s.me) return undefined;
  if (m.tag === 'inquire') {
    if (drawn !== null) return undefined;
    const condition: BootstrapMessage = {
      tag: 'condition',
      question: m.question,
      birth: s.begun ? (s.birth?.id ?? 0) : 0,
      terms: digestOfSettings(s.constants.terms),
      missing: missing(s),
      understudy: understudy ?? null,
    };
    return { state: s, sends: [send(s, source, condition)] };
  }
  const i = s.constants.members.indexOf(source);
  const isMember = i >= 0 && i !== s.index;
  if (isMember && m.tag === 'ask') return processAsk(s, i, m, drawn);
  if (drawn !== null) return undefined;
  if (isMember && m.tag === 'answer') return nothing(processAnswer(s, i, m));
  if (isMember && m.tag === 'differ') return processDiffer(s, i, m);
  return nothing(s);
};

const found = (s: Member, drawn: number): Effect | undefined => {
  const all = others(s).map(([, i]) => s.heard[i] as EmptyAnswer | null);
  if (s.constants.forgotten) return undefined;
  if (s.index !== 0 || !isUndecided(s) || all.includes(null)) return undefined;
  const known = all as readonly EmptyAnswer[];
  const wire = Math.min(s.constants.newest, ...known.map(({ newest }) => newest));
  if (wire < Math.max(s.constants.oldest, ...known.map(({ oldest }) => oldest))) return undefined;
  const lives = [s.life, ...known.map(({ life }) => life)];
  const isSecond = s.found?.every((life, i) => life === lives[i]);
  if (!isSecond) return nothing({ ...askingAnew(s, drawn), found: lives });
  const state: Member = { ...s, birth: { id: drawn, lives, wire }, nextAskMs: 0 };
  const sends = others(s).flatMap(([member, i]) => {
    const question = s.asked[i] as number;
    return question === 0 ? [] : [send(s, member, answerTo(state, question))];
  });
  return { state, sends };
};

const begin = (s: Member): Effect | undefined => {
  const here = 1 + s.joined.filter((has) => has).length;
  return s.birth === null || s.begun || 2 * here <= s.joined.length ? undefined : nothing({ ...s, begun: true });
};

const ask = (s: Member, now: number): Effect | undefined => {
  if (s.begun || s.refused !== null || now < s.nextAskMs) return undefined;
  const { terms, askPeriodMs } = s.constants;
  const question: BootstrapMessage = { tag: 'ask', question: s.question, life: s.life, terms: digestOfSettings(terms) };
  return {
    state: { ...s, nextAskMs: add(now, askPeriodMs) },
    sends: others(s).map(([member]) => send(s, member, question)),
  };
};

const effect = (s: Member, step: MemberStep): Effect | undefined => {
  if (step.tag === 'process') return process(s, step);
  if (step.tag === 'found') return found(s, step.drawn);
  return step.tag === 'begin' ? begin(s) : ask(s, step.timeMs);
};

/** A member's initial state. Throws if `me` is not a member. */
const init = (constants: BootstrapConstants, me: EndPoint): Member => {
  const index = constants.members.indexOf(me);
  if (index < 0) throw new Error(`${me} is not a member of this cluster`);
  return {
    constants,
    me,
    index,
    life: constants.life,
    question: constants.question,
    answered: 0,
    asked: constants.members.map(() => 0),
    heard: constants.members.map(() => null),
    found: null,
    birth: constants.birth,
    joined: constants.members.map(() => false),
    begun: false,
    refused: null,
    different: constants.members.map(() => []),
    nextAskMs: 0,
  };
};

/** The protocol of a member. */
export const bootstrapProtocol: ProtocolHost<BootstrapConstants, Member, BootstrapMessage, MemberStep> = {
  name: 'birth',
  init,
  step: (s, step) => O.fromNullable(effect(s, step)),
  consumes: (step) => (step.tag === 'process' ? step.packet : undefined),
  reads: (step) => (step.tag === 'ask' ? step.timeMs : undefined),
};
