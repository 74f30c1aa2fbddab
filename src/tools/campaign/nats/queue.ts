/**
 * Campaigns on NATS JetStream (docs/adr/0044-campaigns-on-nats.md). Jobs are delivered at least once. A result is
 * stored only if its job has none yet, so each job counts exactly once.
 */
import { randomUUID } from 'node:crypto';
import { AckPolicy, type Consumer, type JsMsg } from '@nats-io/jetstream';
import { nanos } from '@nats-io/transport-node';
import { UsageError } from '../../../platform/outcome.js';
import { type Campaign, campaignFormat, isCampaign, isCampaignName, type JobResult, jobsUpTo } from '../records.js';
import type { ServerSettings } from '../server-settings.js';
import { Connection } from './connection.js';
import { isConflict, isConsumerGone } from './errors.js';
import {
  campaignBucket,
  jobStream,
  jobSubject,
  objectBucket,
  openStores,
  resultBucket,
  type Stores,
  unreplicatedStreams,
} from './stores.js';
import { tail } from './tail.js';

/** A job that a worker holds. The worker sends heartbeats for it until one of the methods is called. */
export interface Delivery {
  readonly job: number;
  /** 1 for the first delivery. */
  readonly deliveries: number;
  /** Removes the job from the queue. */
  acknowledge(): void;
  /** Has the job delivered again, at the cost of one delivery. */
  retry(): void;
  /** Queues the job anew, so that a worker's shutdown does not count against it. */
  handBack(): Promise<void>;
}

/** A campaign's new record. It is `undefined` if the campaign was deleted. */
export interface CampaignChange {
  readonly name: string;
  readonly campaign: Campaign | 'unreadable' | undefined;
}

/** `isStored` means that further results are already waiting to be read. */
export type ResultUpdate = { readonly result: JobResult; readonly isStored: boolean } | 'quiet';

const resultSubjects = ({ id }: Campaign): string => `$KV.${resultBucket}.${id}.*`;

/** The shortest wait that the client allows. */
const pullMs = 1000;
const publishesInFlight = 256;
const namesShownMax = 10;

/** Room for the subject and the headers in a message. */
const headerBytes = 1024;

/** Whether a conditional write took effect. */
const wins = (write: Promise<unknown>): Promise<boolean> =>
  write.then(
    () => true,
    (error: unknown) => (isConflict(error) ? false : Promise.reject(error)),
  );

const unlessConsumerGone = <A>(request: Promise<A>): Promise<A | undefined> =>
  request.catch((error: unknown) => (isConsumerGone(error) ? undefined : Promise.reject(error)));

const campaignIn = (text: string): Campaign | 'unreadable' => {
  try {
    const value: unknown = JSON.parse(text);
    return isCampaign(value) ? value : 'unreadable';
  } catch {
    return 'unreadable';
  }
};

/** The queue on one server or cluster. Every method throws a `UsageError` if the server refuses it. */
export class Queue {
  readonly #connection: Connection;
  readonly #stores: Stores;
  readonly #consumers = new WeakMap<Campaign, Consumer>();

  private constructor(connection: Connection, stores: Stores) {
    this.#connection = connection;
    this.#stores = stores;
  }

  /** With `log`, the queue waits out the server's outages and reports them. Without it, an outage is an error. */
  static async open(settings: ServerSettings, log?: (line: string) => void): Promise<Queue> {
    const connection = await Connection.open(settings);
    try {
      // Of two clients that create a stream at the same moment, one may be refused.
      const open = (): Promise<Stores> => openStores(connection, settings);
      const stores = await open().catch(() => connection.retrying(open));
      if (log !== undefined) connection.persist(log);
      return new Queue(connection, stores);
    } catch (error) {
      await connection.close();
      throw error;
    }
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  /** Whether the server is part of a cluster, but the loss of one server would stop the queue. */
  async lacksReplicas(): Promise<boolean> {
    return this.#connection.isClustered && (await this.#retrying(() => unreplicatedStreams(this.#stores.manager))) > 0;
  }

  /** Stores a campaign whose status is `submitting`, and queues all its jobs. */
  async submit(campaign: Campaign): Promise<void> {
    const { name, id, items } = campaign;
    const isNew = await this.#retrying(() => wins(this.#stores.campaigns.create(name, JSON.stringify(campaign))));
    // A repeated request conflicts with its own first attempt.
    if (!isNew && (await this.campaign(name)).id !== id)
      throw new UsageError(
        `There already is a campaign ${name}, so choose another --name or run "ironkeel campaign cancel ${name} --delete".`,
      );
    await this.enqueue(
      campaign,
      Array.from({ length: jobsUpTo(campaign, items - 1) }, (_, job) => job),
    );
  }

  /** Queues jobs, and lets the workers start. It also restores jobs that a server lost along with their results. */
  async enqueue(campaign: Campaign, jobs: readonly number[]): Promise<void> {
    for (let at = 0; at < jobs.length; at += publishesInFlight)
      await Promise.all(jobs.slice(at, at + publishesInFlight).map((job) => this.#publish(campaign, job)));
    await this.#retrying(() =>
      this.#stores.manager.consumers.add(jobStream, {
        durable_name: campaign.id,
        filter_subject: jobSubject(campaign.id),
        ack_policy: AckPolicy.Explicit,
        ack_wait: nanos(campaign.ackWaitMs),
        // The defaults would allow only 1,000 jobs in flight and 512 idle job processes.
        max_ack_pending: -1,
        max_waiting: 100_000,
      }),
    );
    await this.#update(campaign, (latest) =>
      latest.status === 'cancelled' ? undefined : { ...latest, status: 'running', lastItem: latest.items - 1 },
    );
  }

  /** The campaign of that name, and of that ID if one is given. Throws a `UsageError` if there is none. */
  async campaign(name: string, id?: string): Promise<Campaign> {
    const { campaign } = (isCampaignName(name) ? await this.#read(name) : undefined) ?? {};
    if (campaign === 'unreadable')
      throw new UsageError(
        `Campaign ${name} is not in format ${campaignFormat}, so use the release that submitted it.`,
      );
    if (campaign !== undefined && (id === undefined || campaign.id === id)) return campaign;
    if (id !== undefined) throw new UsageError(`Campaign ${name} has been deleted.`);
    const names: string[] = [];
    for await (const key of await this.#retrying(() => this.#stores.campaigns.keys())) names.push(key);
    const others = names.length === 0 ? 'none' : names.slice(-namesShownMax).join(', ');
    const which = names.length > namesShownMax ? 'whose latest are' : 'which has';
    throw new UsageError(`There is no campaign "${name}" on ${this.#connection.server}, ${which} ${others}.`);
  }

  /** The current record of every campaign, and then every change. */
  async *campaignChanges(signal: AbortSignal): AsyncGenerator<CampaignChange> {
    const prefix = `$KV.${campaignBucket}.`;
    const options = { stream: `KV_${campaignBucket}`, subject: `${prefix}>`, quietMs: 5000, signal };
    for await (const message of tail(this.#connection, this.#stores.manager, options)) {
      if (message === 'quiet') continue;
      const campaign = message.data.length === 0 ? undefined : campaignIn(message.string());
      yield { name: message.subject.slice(prefix.length), campaign };
    }
  }

  /** Lets the workers skip the items after `lastItem`. */
  lowerLastItem(campaign: Campaign, lastItem: number): Promise<void> {
    return this.#update(campaign, (latest) => (lastItem < latest.lastItem ? { ...latest, lastItem } : undefined));
  }

  /** Ends a campaign that has not ended yet, and drops its remaining jobs. Its results stay. */
  async end(campaign: Campaign, status: 'finished' | 'cancelled'): Promise<void> {
    const { manager } = this.#stores;
    await this.#update(campaign, (latest) =>
      latest.status === 'running' || latest.status === 'submitting' ? { ...latest, status } : undefined,
    );
    await this.#retrying(() => unlessConsumerGone(manager.consumers.delete(jobStream, campaign.id))).catch(
      // When several workers see the end together, the server may refuse all but one deletion.
      async (error: unknown) =>
        (await this.#consumerInfo(campaign)) === undefined ? undefined : Promise.reject(error),
    );
    await this.#retrying(() => manager.streams.purge(jobStream, { filter: jobSubject(campaign.id) }));
  }

  /** Removes an ended campaign with its results and counterexamples. The record goes last, so this can be repeated. */
  async delete(campaign: Campaign): Promise<void> {
    const { manager, objects, campaigns } = this.#stores;
    await this.#retrying(() => manager.streams.purge(`KV_${resultBucket}`, { filter: resultSubjects(campaign) }));
    for (const { name } of await this.#retrying(() => objects.list()))
      if (name.startsWith(`${campaign.id}/`)) await this.#retrying(() => objects.delete(name));
    await this.#retrying(() => campaigns.purge(campaign.name));
  }

  /** The next job; `undefined` if none came within a second. */
  async take(campaign: Campaign): Promise<Delivery | undefined> {
    try {
      const consumer =
        this.#consumers.get(campaign) ??
        (await this.#connection.attempt(this.#stores.client.consumers.get(jobStream, campaign.id)));
      this.#consumers.set(campaign, consumer);
      const message = await consumer.next({ expires: pullMs });
      return message === null ? undefined : this.#deliveryOf(campaign, message);
    } catch (error) {
      if (!isConsumerGone(error)) await this.#connection.pauseAfter(error);
      return undefined;
    }
  }

  /** Whether no job is waiting or in flight. */
  async isDrained(campaign: Campaign): Promise<boolean> {
    const info = await this.#consumerInfo(campaign);
    return info === undefined || info.num_pending + info.num_ack_pending === 0;
  }

  async hasResult({ id }: Campaign, job: number): Promise<boolean> {
    return (await this.#retrying(() => this.#stores.results.get(`${id}.${job}`))) !== null;
  }

  /** Stores the result unless the job has one. A result that is too large for a message goes to the object store. */
  async record(campaign: Campaign, result: JobResult): Promise<void> {
    const text = JSON.stringify(result);
    const fits = Buffer.byteLength(text) + headerBytes <= (this.#connection.nats.info?.max_payload ?? 0);
    const value = fits ? text : JSON.stringify({ object: await this.putObject(campaign, text) });
    const key = `${campaign.id}.${result.job}`;
    await this.#retrying(() => wins(this.#stores.results.put(key, value, { previousSeq: 0 })));
  }

  /** Every result, old and new, until the signal aborts. */
  async *results(campaign: Campaign, signal: AbortSignal): AsyncGenerator<ResultUpdate> {
    const options = { stream: `KV_${resultBucket}`, subject: resultSubjects(campaign), quietMs: pullMs, signal };
    let isStored = true;
    for await (const message of tail(this.#connection, this.#stores.manager, options)) {
      isStored &&= message !== 'quiet' && message.info.pending > 0;
      if (message === 'quiet') yield message;
      else {
        const value = message.json<JobResult | { readonly object: string }>();
        const result = 'object' in value ? (JSON.parse(await this.getObject(value.object)) as JobResult) : value;
        yield { result, isStored };
      }
    }
  }

  /** Returns the object's name. It is unique, so a second worker on the same job cannot replace an object in use. */
  async putObject({ id }: Campaign, text: string): Promise<string> {
    const name = `${id}/${randomUUID()}`;
    await this.#retrying(() => this.#stores.objects.putBlob({ name }, Buffer.from(text)));
    return name;
  }

  async getObject(name: string): Promise<string> {
    const bytes = await this.#retrying(() => this.#stores.objects.getBlob(name));
    if (bytes === null) throw new UsageError(`The object ${name} is missing from the store ${objectBucket}.`);
    return Buffer.from(bytes).toString();
  }

  #retrying<A>(request: () => Promise<A>): Promise<A> {
    return this.#connection.retrying(request);
  }

  #consumerInfo({ id }: Campaign) {
    return this.#retrying(() => unlessConsumerGone(this.#stores.manager.consumers.info(jobStream, id)));
  }

  async #publish({ id }: Campaign, job: number): Promise<void> {
    await this.#retrying(() => this.#stores.client.publish(jobSubject(id), String(job)));
  }

  async #read(
    name: string,
  ): Promise<{ readonly campaign: Campaign | 'unreadable'; readonly revision: number } | undefined> {
    const entry = await this.#retrying(() => this.#stores.campaigns.get(name));
    return entry?.operation === 'PUT' ? { campaign: campaignIn(entry.string()), revision: entry.revision } : undefined;
  }

  /** Compare-and-swap, so that a worker's update cannot undo a cancellation. `change` may return no change. */
  async #update({ name, id }: Campaign, change: (latest: Campaign) => Campaign | undefined): Promise<void> {
    for (;;) {
      const { campaign, revision = 0 } = (await this.#read(name)) ?? {};
      const changed = typeof campaign === 'object' && campaign.id === id ? change(campaign) : undefined;
      if (changed === undefined) return;
      if (await this.#retrying(() => wins(this.#stores.campaigns.update(name, JSON.stringify(changed), revision))))
        return;
    }
  }

  #deliveryOf(campaign: Campaign, message: JsMsg): Delivery {
    const job = Number(message.string());
    const whileOpen = (send: () => void): void => {
      if (!this.#connection.nats.isClosed()) send();
    };
    const heartbeat = setInterval(() => whileOpen(() => message.working()), campaign.ackWaitMs / 4).unref();
    const end = (send: () => void): void => {
      clearInterval(heartbeat);
      whileOpen(send);
    };
    const acknowledge = (): void => end(() => message.ack());
    return {
      job,
      deliveries: message.info.deliveryCount,
      acknowledge,
      retry: () => end(() => message.nak()),
      handBack: () => this.#publish(campaign, job).then(acknowledge),
    };
  }
}
