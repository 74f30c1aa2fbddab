/** What a distributed campaign stores on the server. All of it is data: no record holds code, or a path to load. */
import * as t from 'io-ts';

/** The version of all these records. A worker needs the same build anyway, but any release may watch or cancel. */
export const campaignFormat = 1;

/** A job that has failed on this many deliveries is reported as crashed. */
export const deliveriesMax = 3;

const campaignCodec = t.type({
  format: t.literal(campaignFormat),
  name: t.string,
  /** Unique, so that a late result cannot end up in a later campaign of the same name. */
  id: t.string,
  submittedAt: t.string,
  /** The digest of Ironkeel's own code. */
  build: t.string,
  /** The digest of each module that the campaign needs, by the name that the submitter used. */
  modules: t.record(t.string, t.string),
  kind: t.keyof({ simulate: null, plants: null, mutants: null, walks: null }),
  /** The kind's own settings. */
  settings: t.unknown,
  /** An item is one seed, one search for a plant, or one mutant. A job is `batch` consecutive items. */
  items: t.number,
  batch: t.number,
  ackWaitMs: t.number,
  itemMsMax: t.number,
  status: t.keyof({ submitting: null, running: null, finished: null, cancelled: null }),
  /** Later items cannot change the result. It starts as the last item, and a violation lowers it. */
  lastItem: t.number,
});

/** A campaign's description and status. */
export type Campaign = Readonly<t.TypeOf<typeof campaignCodec>>;

/** Whether `text` can be the name of a campaign. Names become NATS subjects and file names. */
export const isCampaignName = (text: string): boolean => /^\w[\w-]{0,63}$/.test(text);

/** Whether this release can read the record. */
export const isCampaign = (value: unknown): value is Campaign =>
  campaignCodec.is(value) && isCampaignName(value.name) && isCampaignName(value.id) && value.batch >= 1;

/** The number of jobs that hold the items up to `lastItem`. */
export const jobsUpTo = ({ batch }: Campaign, lastItem: number): number => Math.floor(lastItem / batch) + 1;

/** The items of a job. */
export const itemsOf = ({ items, batch }: Campaign, job: number): readonly number[] =>
  Array.from({ length: Math.min(batch, items - job * batch) }, (_, i) => job * batch + i);

/** How one item ended. It has either a `value` or a `crash`. */
export interface ItemResult {
  readonly item: number;
  readonly value?: unknown;
  readonly crash?: string;
  /** Set if the items after this one cannot change the campaign's result. */
  readonly lastItem?: number | undefined;
  /** The name of the counterexample in the object store. */
  readonly counterexample?: string | undefined;
}

/** The one result of a job. */
export interface JobResult {
  readonly job: number;
  readonly worker: string;
  readonly deliveries: number;
  readonly items: readonly ItemResult[];
}
