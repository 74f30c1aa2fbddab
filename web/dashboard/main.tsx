/** The dashboard page. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ActionResult, Control, DashboardState } from '../../src/cli/dashboard/model.js';
import { addressOf, fetchJson, start, TopBar, token } from '../shared/page.js';
import { Cluster } from './cluster.js';
import { timeOfDay } from './format.js';
import './dashboard.css';

const periodMs = 1_000;

/** The server's state, why it cannot be fetched if so, and a function that fetches it at once. */
const useDashboard = (initial: DashboardState): readonly [DashboardState, string | undefined, () => Promise<void>] => {
  const [state, setState] = useState(initial);
  const [problem, setProblem] = useState<string>();
  const refresh = async (): Promise<void> => {
    try {
      setState(await fetchJson<DashboardState>(addressOf('state')));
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
  return [state, problem ?? state.problem, refresh];
};

const Dashboard = ({ initial }: { readonly initial: DashboardState }): VNode => {
  const [{ clusters }, problem, refresh] = useDashboard(initial);
  const [tab, setTab] = useState(0);
  const [result, setResult] = useState<ActionResult>();
  const panel = clusters[tab];
  if (panel === undefined) return <main class="card empty">The clusters are starting.</main>;
  const { cluster, system, timeMs } = panel.view;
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
      <main>
        {problem !== undefined && (
          <section class="banner bad" role="alert">
            <h2>These figures are out of date</h2>
            <p>{problem}</p>
          </section>
        )}
        {panel.controls !== undefined && token === null && (
          <p class="banner warn">The buttons need a token. Open the full address that the demo printed.</p>
        )}
        <Cluster key={cluster} panel={panel} result={result} act={token === null ? undefined : act} />
      </main>
    </>
  );
};

start<DashboardState>((initial) => <Dashboard initial={initial} />);
