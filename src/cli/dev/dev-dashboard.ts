/** The dashboard of `ironkeel dev`, with the buttons and the call form. It outlasts the builds. */
import * as t from 'io-ts';
import { E } from '../../spec/prelude.js';
import { jsonReply, type Reply, type Routes, textReply } from '../../web/server.js';
import { Feed } from '../dashboard/feed.js';
import type { DashboardState } from '../dashboard/model.js';
import { dashboardRoutes } from '../dashboard/routes.js';
import type { Build } from './builds.js';
import type { DevNodes } from './dev-nodes.js';
import { type Action, LiveCluster } from './live-cluster.js';
import type { Activity, CallReply, Development } from './model.js';
import { controlRoutes } from './routes.js';
import type { Session } from './session.js';

export class DevDashboard {
  readonly #session: Session;
  readonly #nodes: DevNodes;
  #feed: Feed | undefined;
  #live: LiveCluster | undefined;
  /** What the command was doing to the nodes during the last poll, whose view then says little about them. */
  #polledDuring: Activity | undefined;

  constructor(session: Session, nodes: DevNodes) {
    this.#session = session;
    this.#nodes = nodes;
  }

  routes(title: string): Routes {
    return {
      ...dashboardRoutes(title, () => this.#state),
      ...controlRoutes(() => (this.#live === undefined ? [] : [this.#live])),
      'POST /call': (query) => this.#call(query.get('name') ?? '', query.get('words') ?? '[]'),
    };
  }

  /** Call it once the first build serves. */
  async start(): Promise<void> {
    const session = this.#session;
    const poll: Parameters<typeof Feed.start>[0]['poll'] = async (timeoutMs) => {
      const build = session.build as Build;
      const { deployed, isBusy, activity } = session;
      const view = await build.process.ask('poll', timeoutMs).catch((error: unknown) => {
        if (session.build === build) throw error;
        return poll(timeoutMs);
      });
      const isDisturbed = (isBusy || session.deployed !== deployed) && view.health !== 'healthy';
      this.#polledDuring = isDisturbed ? (session.activity ?? activity ?? 'reload') : undefined;
      return view;
    };
    const feed = await Feed.start({ poll, close: async () => undefined });
    const processes = this.#nodes;
    const actions = (): readonly Action[] =>
      session.needsReset && session.activity === undefined ? [this.#resetAction] : [];
    this.#feed = feed;
    this.#live = new LiveCluster({
      processes,
      partitions: processes.partitions,
      feed,
      actions,
      isBusy: () => session.isBusy,
    });
  }

  async close(): Promise<void> {
    await this.#feed?.close();
  }

  get #resetAction(): Action {
    return {
      action: 'reset',
      label: 'Delete the data',
      isEnabled: true,
      hint: 'Delete the data of all nodes, and run the saved code',
      run: async () => {
        this.#session.reset();
        // The page shows the session's activity, which ends with the reset.
        return { ok: true, text: '' };
      },
    };
  }

  get #state(): DashboardState {
    const { build, notice, activity } = this.#session;
    if (this.#live === undefined || build === undefined) return { clusters: [] };
    const development: Development = {
      requests: build.requests,
      notice:
        notice && activity === undefined ? { lines: notice.problem.split('\n'), advice: notice.advice } : undefined,
      activity: activity ?? this.#polledDuring,
    };
    return { clusters: [{ ...this.#live.panel, development }], problem: this.#feed?.problem };
  }

  async #call(name: string, json: string): Promise<Reply> {
    const words = E.tryCatch((): unknown => JSON.parse(json), String);
    if (E.isLeft(words) || !t.array(t.string).is(words.right))
      return textReply(400, '"words" must be a JSON array of strings.');
    // A reload ends the old build's process, and the outcome of its calls would be unknown.
    await this.#session.deployed;
    const { build } = this.#session;
    const calling = build?.process.ask('call', name, words.right) ?? Promise.reject(new Error('No node is running.'));
    const { ok, text } = await calling.catch(({ message }: Error) => ({ ok: false, text: message }));
    return jsonReply({ ok, lines: text.split('\n') } satisfies CallReply);
  }
}
