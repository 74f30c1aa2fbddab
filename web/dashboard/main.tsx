/** The dashboard page. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ActionResult, ClusterPanel, Control, DashboardState } from '../../src/cli/dashboard/model.js';
import { addressOf, classes, fetchJson, start, TopBar, token } from '../shared/page.js';
import { Cluster } from './cluster.js';
import { timeOfDay } from './format.js';
import './dashboard.css';

const periodMs = 1_000;

/** While nodes are down, a poll takes longer, and figures that are up to date can be three seconds old. */
const ageMsMax = 4_000;

interface Received {
  readonly state: DashboardState;
  /** By the browser's clock. */
  readonly atMs: number;
}

/** Whether figures from the time `measuredMs` are too old. It needs no reply, because a suspended server sends none. */
const useIsOld = (measuredMs: number): boolean => {
  const [, setTicks] = useState(0);
  const isOld = Date.now() - measuredMs >= ageMsMax;
  useEffect(() => {
    const timer = setInterval(() => Date.now() - measuredMs >= ageMsMax && setTicks((n) => n + 1), 250);
    if (isOld) clearInterval(timer);
    return () => clearInterval(timer);
  }, [measuredMs, isOld]);
  return isOld;
};

/** The server's state, why it cannot be fetched if so, and a function that fetches it at once. */
const useDashboard = (initial: DashboardState): readonly [Received, string | undefined, () => Promise<void>] => {
  const [received, setReceived] = useState<Received>({ state: initial, atMs: Date.now() });
  const [problem, setProblem] = useState<string>();
  const refresh = async (): Promise<void> => {
    try {
      const state = await fetchJson<DashboardState>(addressOf('state'));
      setReceived({ state, atMs: Date.now() });
      setProblem(undefined);
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  useEffect(() => {
    let timer: number;
    const poll = (): void => {
      timer = window.setTimeout(() => void refresh().then(poll), periodMs);
    };
    poll();
    return () => clearTimeout(timer);
  }, []);
  return [received, problem ?? received.state.problem, refresh];
};

/** The result of a button. */
interface Outcome {
  readonly cluster: string;
  readonly result: ActionResult;
  /** For a sentence about a node: it stays for `keptMs` once that node is up. */
  readonly about?: { readonly node: string; readonly keptMs: number };
}

/** The time to read a sentence about a node that was up all along. */
const readingMs = 5_000;

const isUpIn = (panel: ClusterPanel | undefined, node: string | undefined): boolean =>
  panel?.view.nodes.some(({ id, state }) => id === node && state === 'up') === true;

/** A sentence such as "a is starting" must not outlast the start. */
const useOutcome = (clusters: readonly ClusterPanel[]): readonly [Outcome | undefined, (outcome: Outcome) => void] => {
  const [outcome, setOutcome] = useState<Outcome>();
  const panel = clusters.find(({ view }) => view.cluster === outcome?.cluster);
  const isUp = isUpIn(panel, outcome?.about?.node);
  useEffect(() => {
    const timer = isUp ? setTimeout(() => setOutcome(undefined), outcome?.about?.keptMs) : undefined;
    return () => clearTimeout(timer);
  }, [outcome, isUp]);
  return [outcome, setOutcome];
};

/** The cluster in the address, as in `#cluster=demo`, so that a reload keeps its tab. */
const linkedCluster = (): string | null => new URLSearchParams(location.hash.slice(1)).get('cluster');

const Dashboard = ({ initial }: { readonly initial: DashboardState }): VNode => {
  const [{ state, atMs }, failure, refresh] = useDashboard(initial);
  const { clusters } = state;
  const [chosen, choose] = useState(linkedCluster);
  const [outcome, setOutcome] = useOutcome(clusters);
  const panel = clusters.find(({ view }) => view.cluster === chosen) ?? clusters[0];
  const isOld = useIsOld(atMs - (panel?.ageMs ?? 0));
  if (panel === undefined) return <main class="card empty">The clusters are starting.</main>;
  const { cluster, system, timeMs } = panel.view;
  const silence = 'No new metrics have arrived. Check that the command is running, and that it is not suspended.';
  const problem = failure ?? (isOld ? silence : undefined);
  const act = async ({ action, node, label }: Control): Promise<void> => {
    setOutcome({ cluster, result: { ok: true, text: `${label}${node === undefined ? '' : `: ${node}`}…` } });
    const address = addressOf('action', { cluster, action, ...(node !== undefined && { node }) });
    const reply = await fetchJson<ActionResult>(address, 'POST').catch(({ message }: Error) => ({
      ok: false,
      text: message,
    }));
    await refresh();
    const about = reply.ok && node !== undefined && { node, keptMs: isUpIn(panel, node) ? readingMs : 0 };
    setOutcome({ cluster, result: reply, ...(about && { about }) });
  };
  const open = (name: string): void => {
    choose(name);
    history.replaceState(null, '', `#${new URLSearchParams({ cluster: name })}`);
  };
  return (
    <>
      <TopBar>
        <h1>
          {cluster} <span class="badge plain">{system}</span>
        </h1>
        {clusters.length > 1 && (
          <nav class="row" aria-label="Clusters">
            {clusters.map(({ view }) => (
              <button
                key={view.cluster}
                type="button"
                aria-pressed={view.cluster === cluster}
                onClick={() => open(view.cluster)}
              >
                {view.system}
              </button>
            ))}
          </nav>
        )}
        <span class="muted push">Updated {timeOfDay(timeMs)}</span>
      </TopBar>
      <main class={classes(problem !== undefined && 'stale')}>
        {problem !== undefined && (
          <section class="banner bad" role="alert">
            <h2>These metrics are out of date</h2>
            <p>{problem}</p>
          </section>
        )}
        {panel.controls !== undefined && token === null && (
          <p class="banner warn">The buttons need a token. Open the full address that the command printed.</p>
        )}
        <Cluster
          key={cluster}
          panel={panel}
          isStale={problem !== undefined}
          result={outcome?.cluster === cluster ? outcome.result : undefined}
          act={token === null ? undefined : act}
        />
      </main>
    </>
  );
};

start<DashboardState>((initial) => <Dashboard initial={initial} />);
