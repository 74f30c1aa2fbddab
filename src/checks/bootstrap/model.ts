/**
 * A model of cluster bootstrap in which members can lose their state at any time. The real protocol takes every step.
 * src/node/bootstrap/README.md explains which steps are merged or omitted, and why that loses no behavior.
 */

import type { BootstrapMessage } from '../../node/bootstrap/messages.js';
import { bootstrapProtocol, type Member, type MemberStep } from '../../node/bootstrap/protocol.js';
import type { Successor } from '../../protocol/protocol.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';
import type { ActionModel } from '../explorer/index.js';
import {
  type AnswerSent,
  type Cluster,
  type ClusterStep,
  founder,
  keyOf,
  nameOf,
  textOfAnswer,
  textOfMember,
} from './cluster.js';
import { propertiesOf } from './properties.js';

/** Placeholders for random numbers: every member's current question, and the number generated in a step. */
const [asking, drawn] = [1_000, 2_000];

type Taken = Successor<Member, BootstrapMessage>;

const take = (member: Member, step: MemberStep): Taken | undefined =>
  O.toUndefined(bootstrapProtocol.step(member, step));

/** Clears the fields that no later step reads, and normalizes the question number, so equivalent states merge. */
const normal = (m: Member): Member => {
  const isUndecided = m.birth === null && m.refused === null;
  return {
    ...m,
    question: asking,
    answered: isUndecided ? m.answered : 0,
    asked: m.asked.map(() => 0),
    heard: m.heard.map(() => null),
    found: isUndecided ? m.found : null,
    joined: m.begun ? m.joined.map(() => false) : m.joined,
  };
};

class BootstrapModel {
  readonly #endPoints: readonly EndPoint[];

  constructor(size: number) {
    this.#endPoints = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  }

  initial(): Cluster {
    return { members: this.#endPoints.map((_, i) => this.#started(i, 1)), answers: [], acted: [], losses: 0 };
  }

  *steps({ members, answers }: Cluster): Iterable<ClusterStep> {
    for (const member of members.keys()) {
      yield { tag: 'forget', member };
      for (const other of members.keys()) if (other !== member) yield { tag: 'ask', member, other };
    }
    for (const { from, to, message } of answers)
      if (message.birth !== null) yield { tag: 'hear', member: to, other: from, birth: nameOf(message) };
    let choices: readonly (readonly number[])[] = [[0]];
    for (const i of members.keys()) {
      if (i === founder) continue;
      const nothings = answers.filter(({ from, message }) => from === i && message.birth === null);
      const lives = [0, ...nothings.map(({ message }) => message.life)];
      choices = choices.flatMap((chosen) => lives.map((life) => [...chosen, life]));
    }
    for (const lives of choices) yield { tag: 'found', lives };
  }

  next(s: Cluster, step: ClusterStep): Cluster | undefined {
    if (step.tag === 'ask') return this.#ask(s, step.member, step.other);
    if (step.tag === 'hear') return this.#hear(s, step);
    if (step.tag === 'found') return this.#found(s, step.lives);
    const state = { ...this.#started(step.member, (s.members[step.member] as Member).life + 1), question: drawn };
    return this.#after({ ...s, losses: s.losses + 1 }, step.member, { state, sends: [] });
  }

  /** Incarnation IDs come from a counter per member, so a member never repeats an ID. */
  #started(index: number, life: number): Member {
    const versions = { oldest: 1, newest: 1 };
    const constants = {
      members: this.#endPoints,
      terms: [],
      ...versions,
      askPeriodMs: 0,
      life,
      birth: null,
      returns: false,
      forgotten: false,
      question: asking,
    };
    return bootstrapProtocol.init(constants, this.#endPoints[index] as EndPoint);
  }

  #question(s: Cluster, from: number, to: number): Packet<BootstrapMessage> | undefined {
    const asked = take(s.members[from] as Member, { tag: 'ask', timeMs: 0 });
    return asked?.sends.find(({ target }) => target === this.#endPoints[to]);
  }

  #ask(s: Cluster, from: number, to: number): Cluster | undefined {
    const packet = this.#question(s, from, to);
    if (packet === undefined) return undefined;
    const member = s.members[to] as Member;
    const process = { tag: 'process', packet } as const;
    const taken = take(member, { ...process, drawn: null }) ?? take(member, { ...process, drawn });
    return taken === undefined ? undefined : this.#after(s, to, taken);
  }

  #hear(s: Cluster, { member: i, other, birth }: Extract<ClusterStep, { tag: 'hear' }>): Cluster | undefined {
    const sent = s.answers.find((one) => one.to === i && one.from === other && nameOf(one.message) === birth);
    const taken = sent === undefined ? undefined : this.#answered(s.members[i] as Member, sent);
    return taken === undefined ? undefined : this.#after(s, i, taken);
  }

  #found(s: Cluster, lives: readonly number[]): Cluster | undefined {
    let member = s.members[founder] as Member;
    for (const [i, life] of lives.entries()) {
      if (i === founder) continue;
      // A member that is still asking may have just asked the founder, which then sends it the record at once.
      const packet = this.#question(s, i, founder);
      if (packet !== undefined) member = take(member, { tag: 'process', packet, drawn: null })?.state ?? member;
      const sent = s.answers.find(({ from, message }) => from === i && message.birth === null && message.life === life);
      if (sent !== undefined) member = this.#answered(member, sent)?.state ?? member;
    }
    // An incarnation of the founder bootstraps at most once, so this cluster ID is unique.
    const taken = take(member, { tag: 'found', drawn: drawn + member.life });
    return taken === undefined ? undefined : this.#after(s, founder, taken);
  }

  #answered(member: Member, { from, message }: AnswerSent): Taken | undefined {
    const packet = { source: this.#endPoints[from] as EndPoint, target: member.me, message };
    return take(member, { tag: 'process', packet, drawn: null });
  }

  /** The state after member `i` took a step. */
  #after(s: Cluster, i: number, { state, sends }: Taken): Cluster {
    const isAskingAnew = state.question !== asking;
    const stepped = s.members.map((m, j): Member => {
      if (j === i) return state;
      return i === founder && isAskingAnew && m.answered !== 0 ? { ...m, answered: 0 } : m;
    });
    const sent = sends.flatMap(({ target, message }): AnswerSent[] =>
      message.tag === 'answer' ? [{ from: i, to: this.#endPoints.indexOf(target), message }] : [],
    );
    const kept = [
      ...s.answers.filter((one) => one.to !== i),
      ...s.answers
        .filter((one) => one.to === i && this.#counts(state, one))
        .map((one) => (isAskingAnew ? { ...one, message: { ...one.message, question: 0 } } : one)),
      ...sent.filter((one) => this.#counts(stepped[one.to] as Member, one)),
    ];
    const members = stepped.map((m, j) => {
      const after = m.birth === null || m.begun ? m : this.#joined(m, [...s.answers, ...sent]);
      return after === s.members[j] ? after : normal(after);
    });
    const answers = [...new Map(kept.map((one) => [textOfAnswer(one), one]))].sort(([a], [b]) => (a < b ? -1 : 1));
    const act = `${nameOf(state)}:${i}`;
    const acted = state.birth === null || s.acted.includes(act) ? s.acted : [...s.acted, act].sort();
    return { ...s, members, answers: answers.map(([, one]) => one), acted };
  }

  /** Delivers all its answers to a member that has a bootstrap record, then starts it if it has a quorum. */
  #joined(member: Member, answers: readonly AnswerSent[]): Member {
    let state = member;
    for (const sent of answers) if (sent.to === member.index) state = this.#answered(state, sent)?.state ?? state;
    return take(state, { tag: 'begin' })?.state ?? state;
  }

  /**
   * Whether an answer could still affect `to`, and so must be kept. This runs the protocol, so that the model does not
   * hide a bug in the rules for accepting answers.
   */
  #counts(to: Member, sent: AnswerSent): boolean {
    if (to.birth !== null || (sent.message.birth === null && to.index !== founder)) return false;
    const taken = this.#answered(to, sent);
    return taken !== undefined && textOfMember(taken.state) !== textOfMember(to);
  }
}

const shownMember = ({ life, birth, begun, refused, found }: Member): string => {
  const condition = begun ? 'has started in cluster' : 'is a member of cluster';
  if (birth !== null) return `incarnation ${life} ${condition} ${birth.lives.join('.')}`;
  if (refused !== null) return `incarnation ${life} is refused: ${refused.reason}`;
  return found === null
    ? `incarnation ${life} asks`
    : `incarnation ${life} asks again, having found cluster ${found.join('.')}`;
};

const shownStep = (step: ClusterStep): string => {
  if (step.tag === 'forget') return `${step.member} loses its state`;
  if (step.tag === 'ask') return `${step.other} answers ${step.member}`;
  if (step.tag === 'hear') return `${step.member} learns of cluster ${step.birth} from ${step.other}`;
  return `${founder} ends its round: no cluster is known to incarnations ${step.lives.slice(1).join(', ')}`;
};

/** A cluster of `size` members, with up to `lossesMax` state losses in total. */
export const bootstrapModel = (size: number, lossesMax: number): ActionModel<Cluster, ClusterStep> => {
  const model = new BootstrapModel(size);
  return {
    name: `the birth of ${size} members that lose their memory ${lossesMax} times`,
    init: () => [model.initial()],
    actions: (s) => model.steps(s),
    next: (s, step) => model.next(s, step),
    key: keyOf,
    finerThanKey: [],
    within: ({ losses }) => losses <= lossesMax,
    fair: ({ tag }) => tag !== 'forget',
    properties: propertiesOf(size, lossesMax),
    show: ({ members }) => members.map(shownMember),
    showAction: shownStep,
  };
};
