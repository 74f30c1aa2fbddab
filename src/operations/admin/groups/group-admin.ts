/**
 * Sends admin commands to the groups of a replicated system. A command has no reply, so it is repeated until the
 * leader's status shows its effect. Every method is therefore safe to call again after a timeout.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { askAll } from '../../../client/ask-all.js';
import { openClientSocket } from '../../../client/session-port.js';
import { monotonicNowMs } from '../../../host/real-time.js';
import type { Codec } from '../../../network/codec/codec.js';
import type { GroupMember, GroupMessage, GroupRoster, GroupStatus } from '../../../network/codec/group-schema.js';
import type { Transport } from '../../../network/transport.js';
import { drawNumber } from '../../../node/bootstrap/draw.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { noAdministratorAddress } from '../../config/client-config.js';
import { type ClusterConfig, clientSocketFor } from '../../config/cluster-file.js';

/** The status replies from the nodes of one group. */
export interface GroupSurvey {
  readonly answers: ReadonlyMap<EndPoint, GroupStatus>;
  /** The answer with the latest members. */
  readonly newest: GroupStatus | undefined;
  /** The answer of the leader with the highest term. */
  readonly leading: (GroupStatus & { readonly leader: EndPoint }) | undefined;
}

const answerTimeoutMs = 1000;
const pollMs = 50;

/** Whether `members` has a node at `address`. */
export const hasMember = (members: readonly GroupMember[], address: EndPoint): boolean =>
  members.some((member) => member.address === address);

const surveyOf = (answers: ReadonlyMap<EndPoint, GroupStatus>): GroupSurvey => {
  const leaders = [...answers].flatMap(([leader, status]) => (status.leader === leader ? [{ ...status, leader }] : []));
  return {
    answers,
    newest: [...answers.values()].sort((a, b) => b.configuration - a.configuration)[0],
    leading: leaders.sort((a, b) => b.term - a.term)[0],
  };
};

/** One socket to the groups of a cluster. It runs one call at a time. */
export class GroupAdmin {
  readonly #transport: Transport<GroupMessage>;
  readonly #codec: Codec<GroupMessage>;
  /** By group: the nodes in the configuration, and the members that answers have revealed. */
  readonly #nodes = new Map<string, Set<EndPoint>>();

  private constructor(transport: Transport<GroupMessage>, codec: Codec<GroupMessage>, { nodes }: ClusterConfig) {
    this.#transport = transport;
    this.#codec = codec;
    for (const { group = '', address } of nodes) this.#nodesOf(group).add(address);
  }

  /**
   * Runs `use` on a new socket, and closes that. With `commands`, the socket is at the first free address under
   * `administrators`. `Left`: one sentence.
   */
  static async with<A>(
    { config, codec, commands }: { config: ClusterConfig; codec: Codec<GroupMessage>; commands: boolean },
    use: (admin: GroupAdmin) => Promise<E.Either<string, A>>,
  ): Promise<E.Either<string, A>> {
    const reasons: string[] = [];
    for (const me of commands ? (config.administrators ?? []) : [undefined]) {
      const opened = await openClientSocket(config.wireName ?? config.system, codec, clientSocketFor(config), me);
      if (E.isRight(opened))
        return use(new GroupAdmin(opened.right, codec, config)).finally(() => opened.right.close());
      reasons.push(opened.left);
    }
    if (reasons.length === 0)
      return E.left(
        'the cluster configuration has no administrators; add an address of this machine under "administrators"',
      );
    return E.left(commands ? noAdministratorAddress(reasons) : reasons.join('; '));
  }

  /** Asks the nodes of `group`. It waits for every member, or with `leaderOnly` until the leader has answered. */
  async survey(group: string, leaderOnly = false, timeoutMs = answerTimeoutMs): Promise<GroupSurvey> {
    const nodes = this.#nodesOf(group);
    const answers = new Map<EndPoint, GroupStatus>();
    const asked = new Set<EndPoint>();
    // A second round reaches the members that the first has revealed.
    for (let round = 0; round < 2 && asked.size < nodes.size; round++) {
      const targets = [...nodes].filter((node) => !asked.has(node));
      const nonce = drawNumber();
      const found = await askAll(this.#transport, this.#codec, {
        targets,
        message: { tag: 'groupRequest', nonce },
        answerIn: (m) => (m.tag === 'groupStatus' && m.nonce === nonce && m.group === group ? m : undefined),
        goneBy: ({ leader, members, learners }) => {
          const awaited = (node: EndPoint): boolean =>
            leaderOnly ? node === leader : hasMember([...members, ...learners], node);
          return leader === null ? [] : targets.filter((node) => !awaited(node));
        },
        timeoutMs,
      });
      for (const target of targets) asked.add(target);
      for (const [source, status] of found) {
        answers.set(source, status);
        this.#learn({ ...status, members: [...status.members, ...status.learners] });
        for (const other of status.groups) this.#learn(other);
      }
    }
    return surveyOf(answers);
  }

  /** The status of the leader of `group`; `undefined` if none has answered by `deadlineMs`. */
  async awaitLeader(group: string, deadlineMs: number): Promise<GroupSurvey['leading']> {
    for (; ; await sleep(pollMs)) {
      const { leading } = await this.survey(group, true);
      if (leading !== undefined || monotonicNowMs() >= deadlineMs) return leading;
    }
  }

  /** Asks one node, whether or not it is a member, until it answers or `deadlineMs` has passed. */
  async awaitStatus(node: EndPoint, deadlineMs: number): Promise<GroupStatus | undefined> {
    const nonce = drawNumber();
    const answers = await askAll(this.#transport, this.#codec, {
      targets: [node],
      message: { tag: 'groupRequest', nonce },
      answerIn: (m) => (m.tag === 'groupStatus' && m.nonce === nonce ? m : undefined),
      timeoutMs: Math.max(answerTimeoutMs, deadlineMs - monotonicNowMs()),
    });
    return answers.get(node);
  }

  /** Makes a node the first voter of its new group. Resolves to whether the group has a voter by `deadlineMs`. */
  async found({ address: node, key }: GroupMember, deadlineMs: number): Promise<boolean> {
    for (; monotonicNowMs() < deadlineMs; await sleep(pollMs)) {
      const status = await this.awaitStatus(node, deadlineMs);
      if (status === undefined) break;
      if (status.members.length > 0) return true;
      this.#send(node, { tag: 'groupFound', life: status.life, key });
    }
    return false;
  }

  /** Adds a member. Resolves to whether it votes by `deadlineMs`. */
  add(group: string, add: GroupMember, deadlineMs: number): Promise<boolean> {
    return this.#until(group, deadlineMs, ({ configuration, members, learners }) => {
      if (hasMember(members, add.address)) return 'done';
      return hasMember(learners, add.address) ? 'wait' : { tag: 'groupChange', configuration, add, remove: null };
    });
  }

  /** Removes a voter or a learner. Resolves to whether that is committed by `deadlineMs`. */
  remove(group: string, remove: EndPoint, deadlineMs: number): Promise<boolean> {
    return this.#until(group, deadlineMs, ({ configuration, members, learners }) =>
      hasMember([...members, ...learners], remove) ? { tag: 'groupChange', configuration, add: null, remove } : 'done',
    );
  }

  /** Tells `group` where the members of another group are. Resolves to whether it knows that by `deadlineMs`. */
  introduce(group: string, roster: GroupRoster, deadlineMs: number): Promise<boolean> {
    const { group: other, configuration, members } = roster;
    return this.#until(group, deadlineMs, ({ groups }) => {
      const known = groups.find((one) => one.group === other);
      const isSame =
        known?.configuration === configuration && members.every(({ address }) => hasMember(known.members, address));
      if (isSame || (known?.configuration ?? -1) > configuration) return 'done';
      return { tag: 'groupIntroduce', group: other, configuration, members };
    });
  }

  /** Resolves to whether the voter `to` leads its group by `deadlineMs`. */
  transferLeadership(group: string, to: EndPoint, deadlineMs: number): Promise<boolean> {
    return this.#until(group, deadlineMs, ({ leader, term }) =>
      leader === to ? 'done' : { tag: 'transferLeadership', term, to },
    );
  }

  async #until(
    group: string,
    deadlineMs: number,
    next: (leading: GroupStatus) => GroupMessage | 'wait' | 'done',
  ): Promise<boolean> {
    for (; ; await sleep(pollMs)) {
      const leading = await this.awaitLeader(group, deadlineMs);
      if (leading === undefined) return false;
      const step = next(leading);
      if (step === 'done') return true;
      if (monotonicNowMs() >= deadlineMs) return false;
      if (step !== 'wait') this.#send(leading.leader, step);
    }
  }

  #send(node: EndPoint, message: GroupMessage): void {
    this.#transport.send(node, this.#codec.encode(message));
    this.#transport.flush();
  }

  #nodesOf(group: string): Set<EndPoint> {
    const nodes = this.#nodes.get(group) ?? new Set();
    this.#nodes.set(group, nodes);
    return nodes;
  }

  #learn({ group, members }: GroupRoster): void {
    const nodes = this.#nodesOf(group);
    for (const { address, key } of members) {
      if (key !== '' && !nodes.has(address)) this.#transport.know(address, key);
      nodes.add(address);
    }
  }
}
