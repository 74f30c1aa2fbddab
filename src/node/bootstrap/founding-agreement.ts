/**
 * How the initial members agree, during the bootstrap, on the protocol version and the memory limits with which their
 * cluster starts (README.md, "Version and quota").
 *
 * These messages accompany the bootstrap's own, whose form earlier releases must still decode. If one is lost, the
 * ordinary version agreement and the quota's reports reach the same result a moment later.
 */
import { codecOf } from '../../network/codec/message-codec.js';
import { type IronSchemable, schema } from '../../network/codec/schema.js';
import { baseVersion } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type BootstrapRecord, bootstrapCodec, membersMax } from './messages.js';

/** A member's memory limit. */
interface Limit {
  readonly bytes: number;
  readonly isDefault: boolean;
}

/** What a member brings to a new cluster. */
export interface Proposal {
  /** The highest protocol version that it proposes. */
  readonly version: number;
  /** Its limit under that version. */
  readonly limit: Limit | null;
}

/** What a new cluster starts with. */
export interface FoundingDecision {
  /** The cluster ID. */
  readonly birth: number;
  readonly version: number;
  /** By member index. `null` if the member has not stated its limit under `version`. */
  readonly limits: readonly (Limit | null)[];
}

type FoundingMessage =
  | ({ readonly tag: 'propose'; readonly magic: string; readonly life: number } & Proposal)
  | ({ readonly tag: 'decide'; readonly magic: string } & FoundingDecision);

const magic = 'founding';

const limitFields = <S>(S: IronSchemable<S>) => S.nullable(S.struct<Limit>({ bytes: S.nat, isDefault: S.boolean }));

const foundingCodec = codecOf(
  schema<FoundingMessage>((S) => {
    const topic = S.text(magic.length);
    const version = S.int(baseVersion, 2 ** 32 - 1);
    return S.sum('tag')({
      propose: S.struct({ tag: S.literal('propose'), magic: topic, life: S.nat, version, limit: limitFields(S) }),
      decide: S.struct({
        tag: S.literal('decide'),
        magic: topic,
        birth: S.nat,
        version,
        limits: S.list(limitFields(S), membersMax),
      }),
    });
  }),
);

/** The dependencies of a `FoundingAgreement`. */
export interface FoundingParts {
  readonly me: EndPoint;
  readonly life: number;
  /** The initial members. The first is the founder. */
  readonly members: readonly EndPoint[];
  readonly proposal: Proposal;
  readonly nowMs: () => number;
  /** A proposal expires after this time, because its sender may have been restarted on a release that sends none. */
  readonly freshMs: number;
  readonly send: (target: EndPoint, message: Uint8Array) => void;
}

/** One member's part. */
export class FoundingAgreement {
  readonly #parts: FoundingParts;
  readonly #proposals = new Map<EndPoint, Proposal & { readonly life: number; readonly receivedMs: number }>();
  #decision: FoundingDecision | undefined;
  /** The ID of the bootstrap record that this process has created or adopted. */
  #birth: number | undefined;

  constructor(parts: FoundingParts) {
    this.#parts = parts;
  }

  /** `undefined` before the bootstrap, and if a proposal or the decision did not arrive. */
  get decision(): FoundingDecision | undefined {
    return this.#decision?.birth === this.#birth ? this.#decision : undefined;
  }

  /** Call it before the node sends `bootstrapMessage`, so that the receiver has this part when it acts on that one. */
  accompany(target: EndPoint, bootstrapMessage: Uint8Array): void {
    const { members, life, proposal, send } = this.#parts;
    const decoded = bootstrapCodec.decode(bootstrapMessage);
    const tag = E.isRight(decoded) ? decoded.right.tag : undefined;
    const { decision } = this;
    if (decision !== undefined && tag === 'answer')
      send(target, foundingCodec.encode({ ...decision, tag: 'decide', magic }));
    else if (this.#birth === undefined && target === members[0] && (tag === 'ask' || tag === 'answer'))
      send(target, foundingCodec.encode({ ...proposal, tag: 'propose', magic, life }));
  }

  /** Handles a control channel message. Returns `false` if it is not one of this agreement. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const decoded = foundingCodec.decode(bytes);
    if (E.isLeft(decoded) || decoded.right.magic !== magic) return false;
    const message = decoded.right;
    const { members, nowMs, proposal } = this.#parts;
    if (!members.includes(source)) return true;
    if (message.tag === 'propose') this.#proposals.set(source, { ...message, receivedMs: nowMs() });
    // A member that was restarted with a lower version leaves the outcome to the ordinary agreement.
    else if (this.decision === undefined && message.version <= proposal.version) this.#decision = message;
    return true;
  }

  /** The node has created or adopted `birth`, and has not revealed it yet. */
  take(birth: BootstrapRecord): void {
    const { me, life, members, proposal, nowMs, freshMs } = this.#parts;
    this.#birth = birth.id;
    if (me !== members[0] || birth.lives[0] !== life) return;
    const proposals = members.flatMap((member, i): readonly Proposal[] => {
      if (member === me) return [proposal];
      const found = this.#proposals.get(member);
      return found !== undefined && found.life === birth.lives[i] && nowMs() - found.receivedMs <= freshMs
        ? [found]
        : [];
    });
    if (proposals.length < members.length) return;
    const version = Math.min(...proposals.map((one) => one.version));
    const limits = proposals.map((one) => (one.version === version ? one.limit : null));
    this.#decision = { birth: birth.id, version, limits };
  }
}
