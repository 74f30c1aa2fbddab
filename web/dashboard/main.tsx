/** The dashboard page. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ActionResult, Control, DashboardState } from '../../src/cli/dashboard/model.js';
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

const Dashboard = ({ initial }: { readonly initial: DashboardState }): VNode => {
  const [{ state, atMs }, failure, refresh] = useDashboard(initial);
  const { clusters } = state;
  const [tab, setTab] = useState(0);
  const [result, setResult] = useState<ActionResult>();
  const panel = clusters[tab];
  const isOld = useIsOld(atMs - (panel?.ageMs ?? 0));
  if (panel === undefined) return <main class="card empty">The clusters are starting.</main>;
  const { cluster, system, timeMs } = panel.view;
  const silence = 'No new figures have arrived. Check that the command is running, and that it is not suspended.';
  const problem = failure ?? (isOld ? silence : undefined);
  const act = async ({ action, node, label }: Control): Promise<void> => {
    setResult({ ok: true, text: `${label}${node === undefined ? '' : `: ${node}`}…` });
    const address = addressOf('action', { cluster, action, ...(node !== undefined && { node }) });
    const reply = await fetchJson<ActionResult>(address, 'POST').catch(({ message }: Error) => ({
      ok: false,
      text: message,
    }));
    await refresh();
    setResult(reply);
  };
  const open = (index: number): void => {
    setTab(index);
    setResult(undefined);
  };
  return (
    <>
      <TopBar>
        <h1>
          {cluster} <span class="badge plain">{system}</span>
        </h1>
        {clusters.length > 1 && (
          <nav class="row" aria-label="Clusters">
            {clusters.map(({ view }, index) => (
              <button key={view.cluster} type="button" aria-pressed={index === tab} onClick={() => open(index)}>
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
            <h2>These figures are out of date</h2>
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
          result={result}
          act={token === null ? undefined : act}
        />
      </main>
    </>
  );
};

start<DashboardState>((initial) => <Dashboard initial={initial} />);
