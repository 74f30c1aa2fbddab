/** The message in which replicas exchange digests, out of band. */
import { codecOf } from '../network/codec/message-codec.js';
import { type IronSchemable, schema } from '../network/codec/schema.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';

/** Identifies this message on the out-of-band channel. */
const magic = 'digest';

/** A digest of a replica at a position of its log. */
export interface Link {
  readonly position: number;
  readonly digest: number;
}

/** What a replica that confirms results adds. Its link is then that of its history, and is on its disk. */
export interface HistoryReport {
  /** Without it, a replica's own report would confirm its results if the network reflected it from a peer's address. */
  readonly from: EndPoint;
  readonly life: number;
  /** The last link of the sender's history that a majority is known to have. */
  readonly confirmed: Link | null;
  /** Whether the sender needs each new link at once. */
  readonly asks: boolean;
  /** Whether the sender is set to confirm results. */
  readonly isWanted: boolean;
  /** The sender's last survey, and the receiver's last survey that began before the sender reached this link. */
  readonly survey: number;
  readonly echo: number;
}

export interface DigestMessage extends Link {
  /** The cluster ID. */
  readonly birth: number;
  readonly report?: HistoryReport;
}

const plainFields = <S>(S: IronSchemable<S>) => ({
  magic: S.text(magic.length),
  birth: S.nat,
  position: S.nat,
  digest: S.nat,
});

const plainCodec = codecOf(schema((S) => S.struct(plainFields(S))));

const reportCodec = codecOf(
  schema((S) =>
    S.struct({
      ...plainFields(S),
      report: S.struct<HistoryReport>({
        from: S.endPoint,
        life: S.nat,
        confirmed: S.nullable(S.struct<Link>({ position: S.nat, digest: S.nat })),
        asks: S.boolean,
        isWanted: S.boolean,
        survey: S.nat,
        echo: S.nat,
      }),
    }),
  ),
);

export const encodeDigest = ({ birth, position, digest, report }: DigestMessage): Uint8Array =>
  report === undefined
    ? plainCodec.encode({ magic, birth, position, digest })
    : reportCodec.encode({ magic, birth, position, digest, report });

/** `undefined` for another kind of message. */
export const digestIn = (bytes: Uint8Array): DigestMessage | undefined => {
  const longer = reportCodec.decode(bytes);
  const decoded = E.isRight(longer) ? longer : plainCodec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right : undefined;
};
