/** Recent events, and the last step that the judge refused. */
import type { VNode } from 'preact';
import type { ClusterPanel } from '../../src/cli/dashboard/model.js';
import type { EventView } from '../../src/tools/status/cluster-view.js';
import { DifferencePairs, Pair } from '../shared/difference.js';
import { addressOf } from '../shared/page.js';
import { count, timeOfDay } from './format.js';

const tones = { info: 'plain', warn: 'warn', error: 'bad' } as const;

/** Only the demo's server can open a trace, because its nodes run on the same machine. */
const traceAddress = ({ view, controls }: ClusterPanel, { id, refusal }: EventView): string | undefined =>
  controls === undefined || refusal?.traceFile === undefined
    ? undefined
    : addressOf('trace', { cluster: view.cluster, event: id });

export const Refusal = ({ panel }: { readonly panel: ClusterPanel }): VNode | null => {
  const { events, nodes } = panel.view;
  const understudies = nodes.filter(({ understudy }) => understudy !== undefined).map(({ id }) => id);
  const event = events.findLast(({ refusal, node }) => refusal !== undefined && understudies.includes(node));
  if (event?.refusal === undefined) return null;
  const { step, rule, difference, sides, traceFile } = event.refusal;
  const address = traceAddress(panel, event);
  return (
    <section class="banner warn" aria-label="Refused step">
      <div class="row">
        <h2>
          The runtime check refused step {count(step)} of {event.node}
        </h2>
        {address !== undefined && (
          <a class="button push" href={address} target="_blank" rel="noreferrer">
            Open the trace
          </a>
        )}
      </div>
      <p>
        None of the step's packets left the node. On {understudies.join(', ')}, the protocol has taken over from the
        faulty host code. Such a node is marked as an understudy.
      </p>
      <dl class="pairs">
        <dt>Rule</dt>
        <dd>{rule}</dd>
        {sides !== undefined && <DifferencePairs difference={sides} />}
        {sides === undefined && difference !== undefined && <Pair name="Difference">{difference}</Pair>}
        {address === undefined && traceFile !== undefined && (
          <>
            <dt>Trace on {event.node}</dt>
            <dd>
              <code>{traceFile}</code> (open it with <code>ironkeel view</code>)
            </dd>
          </>
        )}
      </dl>
    </section>
  );
};

export const Events = ({ panel }: { readonly panel: ClusterPanel }): VNode => (
  <div class="column events">
    <h2>Recent events</h2>
    {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
    <section class="card" aria-label="Recent events" tabIndex={0}>
      <ol>
        {panel.view.events.length === 0 && <li class="muted">Nothing has happened yet.</li>}
        {panel.view.events
          .toSorted((a, b) => b.timeMs - a.timeMs || b.id - a.id)
          .map((event) => {
            const address = traceAddress(panel, event);
            return (
              <li key={event.id}>
                <time class="muted">{timeOfDay(event.timeMs)}</time>
                <span class={`badge ${tones[event.level]}`}>{event.node}</span>
                <span>
                  {event.text}{' '}
                  {address !== undefined && (
                    <a href={address} target="_blank" rel="noreferrer">
                      Trace of {event.node}
                    </a>
                  )}
                </span>
              </li>
            );
          })}
      </ol>
    </section>
  </div>
);
