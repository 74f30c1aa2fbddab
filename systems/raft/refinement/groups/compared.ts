/** What the members of a group compare (GROUPS.md, "Snapshots and comparison"). */
import type { EndPoint } from '../../../../src/protocol/index.js';
import type { Inner } from '../../protocol/groups/entries.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';

/** A node makes one after every step, and reads `state` and `peers` only when a comparison is due. */
export class ComparedMember {
  readonly position: number;
  readonly timeMs: number;
  readonly #inner: Inner;
  readonly #member: Member;

  constructor(inner: Inner, member: Member) {
    this.position = member.raft.applied;
    this.timeMs = member.machine.time;
    this.#inner = inner;
    this.#member = member;
  }

  get state(): unknown {
    const { inner, directory } = this.#member.machine;
    return [directory, this.#inner.strip(inner)];
  }

  /** A learner's digest counts against nobody, but a learner stops if the voters differ from it. */
  get peers(): readonly EndPoint[] {
    const { raft, me } = this.#member;
    return (raft.configs[0]?.members.voters ?? []).flatMap(({ address }) => (address === me ? [] : [address]));
  }
}
