/** The result of a proof as text. The verdict is the last line. */
import type { ServiceProof } from './prove.js';
import type { Gap } from './service/gaps.js';

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length > 0 ? [title, ...lines.map((line) => `  ${line}`)] : [];

const summaryOf = ({ kind, what, in: where, at }: Gap): string => {
  const place = at === undefined ? '' : `${at}: `;
  if (kind === 'invariant') return `${where} may break "${what}"`;
  if (kind === 'claim') return `${where} may break "${what.replace(`${where} ensures: `, '')}"`;
  return kind === 'valid' ? `${place}${where} may fail, because ${what}` : `${place}in ${where}, ${what}`;
};

const adviceFor = ({ kind, state, isInLoop, suggestions = [] }: Gap): readonly string[] => {
  if (kind === 'exact')
    return [
      'Give the arguments smaller bounds, or refuse a request that makes the number too large, and state that bound as an invariant.',
    ];
  if (state === undefined) return ['The solver gave no example. Try a higher --effort.'];
  const advice = [
    'If the service can reach this state, that is a bug. If not, add an invariant that excludes the state.',
    ...(isInLoop
      ? ['The invariants must also hold before and after each turn of the loop that builds the state.']
      : []),
  ];
  return [...advice, ...section('These exclude it, and held in all random runs:', suggestions)];
};

const gapLines = (gap: Gap): readonly string[] =>
  section(`Not proved: ${summaryOf(gap)}`, [
    ...(gap.state === undefined ? [] : [`State:   ${gap.state}`]),
    ...(gap.request === undefined ? [] : [`Request: ${gap.request}`]),
    ...adviceFor(gap),
  ]);

export const reportOf = (proof: ServiceProof): readonly string[] => {
  const { service, claims } = proof;
  if (proof.result === 'proved') {
    const kept =
      claims.length === 0
        ? 'has no claims'
        : `keeps ${claims.length === 1 ? 'its claim' : `its ${claims.length} claims`}`;
    return [
      ...section('Claims:', claims),
      ...section('Lemmas that the prover found and proved:', proof.lemmas),
      ...section('Assumptions:', proof.assumes),
      `The encoding agreed with the real code on ${proof.comparedSteps} generated steps.`,
      `PROVED: ${service} ${kept}, and no request fails with an internal error.`,
    ];
  }
  if (proof.result === 'counterexample') {
    const { trace, violation } = proof;
    const evidence = Object.entries(violation.evidence ?? {}).map(
      ([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}`,
    );
    return [
      ...section(
        'Replayed on the real code:',
        trace.map((line, i) => `${i + 1}. ${line}`),
      ),
      ...section(trace.length > 0 ? 'Evidence:' : 'Evidence in the initial state:', evidence),
      `COUNTEREXAMPLE: ${service} breaks "${violation.rule}".`,
    ];
  }
  const { result, gaps, reason } = proof;
  const [first] = gaps;
  const why = reason ?? (first ? summaryOf(first) : 'no proof was found');
  if (result === 'refused')
    return [
      ...section('Outside the subset that can be proved:', gaps.length > 1 ? gaps.map(summaryOf) : []),
      `REFUSED: ${why}.`,
    ];
  return [...gaps.flatMap(gapLines), `INCONCLUSIVE: ${why}.`];
};
