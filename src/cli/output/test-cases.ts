/** A command's JSON result as test cases. Their names contain no seed, so a CI server can track them over time. */

import { type Conclusion, exitCodes } from '../../platform/outcome.js';
import type { Violation } from '../../spec/check.js';
import { violationWords } from '../../tools/status/violation-words.js';

/** A `failure` is a finding. An `error` means that the check has no answer. */
export interface Problem {
  readonly kind: 'failure' | 'error';
  readonly type: string;
  /** The first line is the summary. */
  readonly text: string;
}

/** One line of a test report. */
export interface TestCase {
  readonly name: string;
  readonly seconds?: number | undefined;
  readonly problem?: Problem | undefined;
}

/** The test cases of one command. */
export interface TestSuite {
  readonly name: string;
  readonly cases: readonly TestCase[];
}

interface PlantRow {
  readonly system: string;
  readonly id: string;
  readonly title: string;
  readonly asExpected?: boolean;
  readonly expected?: string;
  readonly caughtBy?: string;
  readonly seed?: number;
  readonly seconds?: number;
  /** Only with `--everywhere`. */
  readonly history?: string;
  readonly lost?: number;
  readonly stopped?: string;
}

/** The fields that matter here. Each command has some of them. */
interface Fields {
  /** For a campaign on a queue: the kind of its jobs. */
  readonly kind?: string;
  readonly system?: string;
  readonly found?: readonly (Violation & { readonly seed?: number; readonly replay?: string })[];
  readonly rows?: readonly PlantRow[];
  readonly mutants?: readonly Readonly<Record<'place' | 'old' | 'instead' | 'by', string>>[];
  readonly crashed?: readonly Readonly<Record<'job' | 'why' | 'replay', string>>[];
  readonly unreached?: readonly string[];
  readonly differing?: readonly number[];
  readonly undecided?: readonly { readonly seed: number; readonly why: string }[];
  readonly untried?: readonly string[];
  readonly inconclusive?: string;
  readonly complete?: boolean;
  readonly stopped?: string;
  readonly failure?: string;
  readonly error?: string;
  readonly fault?: string | { readonly sentence: string } | null;
}

const failure = (type: string, text: string): Problem => ({ kind: 'failure', type, text });

const violationCases = ({ found = [] }: Fields): readonly TestCase[] => {
  if (found.length === 0) return [{ name: 'no violation' }];
  return found.map((one, i) => {
    const seed = one.seed === undefined ? '' : `seed ${one.seed}: `;
    const replay = one.replay === undefined ? '' : `\nreproduce: ${one.replay}`;
    const words = violationWords({ ...one, evidence: one.evidence ?? {} });
    return { name: `no violation${i === 0 ? '' : ` (${i + 1})`}`, problem: failure(one.code, seed + words + replay) };
  });
};

const plantProblem = (row: PlantRow): Problem | undefined => {
  if (row.asExpected === true) return undefined;
  if (row.asExpected === false)
    return failure('PLANT', `expected ${row.expected}, but got ${row.caughtBy} from seed ${row.seed}`);
  const isBroken = row.stopped !== undefined || row.history === 'not' || (row.lost ?? 0) > 0;
  return isBroken ? failure('PLANT', row.stopped ?? 'the cluster gave a wrong reply or lost a write') : undefined;
};

const plantCases = ({ rows = [] }: Fields): readonly TestCase[] => {
  const searches = new Map<string, number>();
  return rows.map((row) => {
    const name = `${row.system} ${row.id}: ${row.title}`;
    const search = (searches.get(name) ?? 0) + 1;
    searches.set(name, search);
    return { name: search === 1 ? name : `${name} (${search})`, seconds: row.seconds, problem: plantProblem(row) };
  });
};

const mutantCases = ({ mutants = [] }: Fields): readonly TestCase[] =>
  mutants.map(({ place, old, instead, by }) => ({
    name: `${place}: ${old} -> ${instead}`,
    problem: by === '' ? failure('SURVIVED', 'no check reported this mutant') : undefined,
  }));

/** Why a command without a finding still did not succeed. */
const doubtsOf = (fields: Fields): readonly string[] => {
  const { unreached = [], differing = [], undecided = [], untried = [], fault, stopped } = fields;
  return [
    fields.failure ?? fields.error ?? (typeof fault === 'string' ? fault : fault?.sentence),
    ...(fields.crashed ?? []).map(({ job, why, replay }) => `${job} crashed: ${why}\nreproduce: ${replay}`),
    fields.complete === false || stopped !== undefined ? `incomplete${stopped ? ` (${stopped})` : ''}` : undefined,
    differing.length > 0 ? `not deterministic: seed ${differing.join(', ')}` : undefined,
    ...undecided.map(({ seed, why }) => `seed ${seed}: ${why}`),
    ...untried,
    fields.inconclusive,
    unreached.length > 0 ? `never reached ${unreached.join(', ')}` : undefined,
  ].filter((doubt) => doubt !== undefined);
};

/** The suite has a failure or an error exactly if the exit code is not 0. */
export const testSuiteOf = ({ command, exitCode, fields: given }: Conclusion): TestSuite => {
  const fields = given as Fields;
  const kind = fields.kind ?? command;
  const cases = (kind === 'plants' ? plantCases : kind === 'mutants' ? mutantCases : violationCases)(fields);
  const hasFinding = exitCode === exitCodes.violation && cases.some(({ problem }) => problem !== undefined);
  const isExplained = exitCode === exitCodes.ok || (hasFinding && (fields.crashed ?? []).length === 0);
  const type = exitCode === exitCodes.inconclusive ? 'INCONCLUSIVE' : 'ERROR';
  const text = doubtsOf(fields).join('\n') || `the command exited with code ${exitCode}`;
  return {
    name: [kind, fields.system].filter(Boolean).join(' '),
    cases: [...cases, { name: 'completes', problem: isExplained ? undefined : { kind: 'error', type, text } }],
  };
};
