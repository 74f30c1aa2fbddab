/** What a group's log entries and snapshots contain (GROUPS.md, "Entries"). */
import {
  type Codec,
  codecOf,
  drawInt,
  E,
  type EndPoint,
  type GroupMember,
  type GroupRoster,
  type IronSchemable,
  type Schema,
  schema,
} from '../../../../src/host/index.js';
import type { CapturedImage, Image, Pieces } from '../core.js';
import { peerWireMax } from '../messages.js';
import { groupsMax } from './constants.js';
import type { InnerMessage } from './messages.js';

/** An action of the inner protocol that consumes no packet. */
export interface LoggedAction {
  readonly name: string;
  /** Its witness as JSON. With null, the action is taken for as long as one of its own witnesses is enabled. */
  readonly witness: string | null;
}

/** The actions that an entry takes before its inputs, and after them. Those that are not enabled then are skipped. */
export interface Plan {
  readonly before: readonly LoggedAction[];
  readonly after: readonly LoggedAction[];
}

/** The data of a log entry. Each input is encoded when it is queued. */
export interface Batch extends Plan {
  readonly inputs: readonly Uint8Array[];
}

/** A packet for the inner host, or the members of another group. */
export type Input =
  | { readonly tag: 'packet'; readonly source: EndPoint; readonly message: InnerMessage }
  | { readonly tag: 'roster'; readonly roster: GroupRoster };

/** The start of a snapshot. `inner` is the head of the inner state's image. */
export interface SnapshotHead {
  readonly time: number;
  readonly started: boolean;
  readonly directory: readonly GroupRoster[];
  readonly inner: Uint8Array;
}

/** An action without a witness is taken at most this often in a row, so that every entry ends. */
export const actionRepeatsMax = 1024;

/** A larger packet is dropped, because its entry would not fit an append, and would block the log. */
export const inputBytesMax = peerWireMax.bytes - (1 << 24);

const rosterOf = <S>(S: IronSchemable<S>) =>
  S.struct<GroupRoster>({
    group: S.text(63),
    configuration: S.nat,
    members: S.list<GroupMember>(S.struct<GroupMember>({ address: S.endPoint, key: S.text(peerWireMax.key) }), 64),
  });

export const batchCodec: Codec<Batch> = codecOf(
  schema<Batch>((S) => {
    const action = S.struct<LoggedAction>({ name: S.text(256), witness: S.nullable(S.text(1 << 24)) });
    const actions = S.list<LoggedAction>(action, 65_536);
    return S.struct<Batch>({ before: actions, inputs: S.list(S.bytes(inputBytesMax), 65_536), after: actions });
  }),
);

/** The codec of the inputs of a system with these messages. */
export const inputCodecOf = (inner: Schema<InnerMessage>): Codec<Input> =>
  codecOf(
    schema<Input>((S) =>
      S.sum('tag')({
        packet: S.struct({ tag: S.literal('packet'), source: S.endPoint, message: inner(S) }),
        roster: S.struct({ tag: S.literal('roster'), roster: rosterOf(S) }),
      }),
    ),
  );

export const headCodec: Codec<SnapshotHead> = codecOf(
  schema<SnapshotHead>((S) =>
    S.struct<SnapshotHead>({
      time: S.nat,
      started: S.boolean,
      directory: S.list<GroupRoster>(rosterOf(S), groupsMax),
      inner: S.bytes(2 ** 31),
    }),
  ),
);

/** The state of a split image: the fields of the head, with the inner state as checkpoints store it. */
export interface PlainMachine extends Omit<SnapshotHead, 'inner'> {
  readonly inner: unknown;
}

/** The image of a group, from that of its inner host. */
export const groupImage = (
  { time, started, directory }: Omit<SnapshotHead, 'inner'>,
  { head, app, headState }: CapturedImage,
): CapturedImage => ({
  head: new Uint8Array(headCodec.encode({ time, started, directory, inner: head })),
  app,
  ...(headState !== undefined && { headState: { time, started, directory, inner: headState } }),
});

/** A receiver collects the pieces of a snapshot as they are. The inner system reads them when it installs it. */
export const collecting = (piece: Pieces['piece'], wholeImageOf?: (stored: unknown) => Image): Pieces => ({
  initial: [],
  isCollected: true,
  piece,
  join: (pieces, bytes) => E.right([...(pieces as readonly Uint8Array[]), new Uint8Array(bytes)]),
  ...(wholeImageOf && { unsplit: (state: PlainMachine) => groupImage(state, wholeImageOf(state.inner)) }),
});

/** The seed of the inner host's `boot`: the same for all members of a group, and different for each group. */
export const bootSeedOf = (group: EndPoint, timeMs: number): number =>
  [...group].reduce((seed, character) => drawInt(seed ^ character.charCodeAt(0), 0, 2 ** 31 - 1).value, timeMs >>> 0);

/** The data of an entry that reports a change of clocks, `measuredMs` or more after the previous entry. */
export const clockEntry = (name: string, measuredMs: number): Uint8Array =>
  batchCodec.encode({ before: [{ name, witness: String(measuredMs) }], inputs: [], after: [] });
