/** The viewer page. */
import type { VNode } from 'preact';
import type { Heading, ProblemView, ViewerData } from '../../src/web/viewer-model.js';
import { capitalized, Facts, start, TopBar } from '../shared/page.js';
import { HistoryPage } from './history.js';
import { TracePage } from './trace.js';
import './viewer.css';

const Problem = ({ view }: { readonly view: ProblemView }): VNode => (
  <>
    <TopBar>
      <h1>{view.source}</h1>
    </TopBar>
    <main class="problem">
      <section class="banner bad" role="alert">
        <h2>This file cannot be shown</h2>
        {view.sentences.map((sentence) => (
          <p key={sentence}>{sentence}</p>
        ))}
      </section>
      <p class="muted">
        The viewer opens counterexamples, node traces, journals, ITF traces and client histories. Correct the file or
        the options, and run the command again.
      </p>
    </main>
  </>
);

const Notes = ({ notes }: Pick<Heading, 'notes'>): VNode => (
  <ul class="banner warn notes">
    {notes.map((note) => (
      <li key={note}>{/^the /.test(note) ? capitalized(note) : note}</li>
    ))}
  </ul>
);

start<ViewerData>(({ view, embedded }) => {
  if (view.tag === 'problem') return <Problem view={view} />;
  const { title, kind, source, facts, notes } = view.heading;
  return (
    <>
      <TopBar>
        <h1>
          {title} <span class="badge plain">{kind}</span>
        </h1>
        <Facts facts={[source, ...facts]} />
      </TopBar>
      <main>
        {notes.length > 0 && <Notes notes={notes} />}
        {view.tag === 'trace' && <TracePage view={view} embedded={embedded} />}
        {view.tag === 'history' && <HistoryPage view={view} />}
      </main>
    </>
  );
});
