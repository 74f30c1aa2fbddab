/** The failure of a trace, with links to the steps that explain it. */
import type { VNode } from 'preact';
import type { TraceView, ViolationView } from '../../src/web/viewer-model.js';
import { DifferencePairs, Pair } from '../shared/difference.js';
import { capitalized, classes, cut, Facts } from '../shared/page.js';
import { numberOf } from './numbers.js';

/** The names of the packets of a step that were lost. */
const lostIn = ({ arrows, labels }: TraceView, at: number): readonly string[] => [
  ...new Set(arrows.label.filter((_, i) => arrows.lost[i] === 1 && arrows.from[i] === at).map((i) => labels[i] ?? '')),
];

/** The step at which to begin reading. The end of a stall is idle, so it is a cause, and preferably a loss. */
export const startOf = (view: TraceView): number | undefined => {
  const losses = view.causes.flatMap(({ steps }) => steps.findLast((at) => lostIn(view, at).length > 0) ?? []);
  return losses[0] ?? view.causes[0]?.steps[0] ?? view.failing;
};

interface ViolationProps {
  readonly view: TraceView;
  readonly violation: ViolationView;
  readonly select: (step: number) => void;
}

interface CausesProps extends Omit<ViolationProps, 'violation'> {
  readonly causes: TraceView['causes'];
}

const Causes = ({ view, causes, select }: CausesProps): VNode => {
  const link = (at: number): VNode => {
    const lost = lostIn(view, at);
    const label = cut(view.labels[view.steps.label[at] as number] ?? '', 32);
    return (
      <button key={at} type="button" class={classes(lost.length > 0 && 'lost')} onClick={() => select(at)}>
        {[`${numberOf(view, at)}. ${view.lanes[view.steps.lane[at] as number]?.name}: ${label}`, ...lost].join(' → ')}
      </button>
    );
  };
  return (
    <>
      {causes.map(({ name, steps }) => (
        <nav key={name} class="row causes" aria-label={name}>
          <span>{name}:</span>
          {steps.map(link)}
        </nav>
      ))}
    </>
  );
};

export const Violation = ({ view, violation, select }: ViolationProps): VNode => {
  const { rule, headline = `This does not hold: ${rule}`, facts, difference, evidence, picture } = violation;
  const details = (
    <>
      {(difference !== undefined || evidence.length > 0) && (
        <dl class="pairs">
          {difference && <DifferencePairs difference={difference} />}
          {evidence.map(([name, text]) => (
            <Pair key={name} name={name}>
              {text}
            </Pair>
          ))}
        </dl>
      )}
      {picture.length > 0 && <pre>{picture.join('\n')}</pre>}
    </>
  );
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="banner bad verdict scrolls" aria-label="Violation" tabIndex={0}>
      <div class="row">
        {/* A headline may start with the name of a file. */}
        <h2>{/^[a-z]+:? /.test(headline) ? capitalized(headline) : headline}</h2>
        <Facts facts={facts} />
      </div>
      <Causes view={view} causes={view.causes.slice(0, 1)} select={select} />
      {view.causes.length === 0 ? (
        details
      ) : (
        // A stall's evidence is long, and would take the room of the steps that explain it.
        <details>
          <summary>More steps and evidence</summary>
          <Causes view={view} causes={view.causes.slice(1)} select={select} />
          {details}
        </details>
      )}
    </section>
  );
};
