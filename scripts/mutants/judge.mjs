/** Judges mutants in child processes, for scripts/mutants.mjs and for the workers of `ironkeel campaign`. */
import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { allMutants, drawn, nameOf } from './changes.mjs';

/** Mutants that one process judges: each leaves its modules behind. */
const mutantsMax = 40;

/** A process that judges; it is replaced when it ended, and after `mutantsMax` questions. */
export class Runner {
  #setup;
  #child;
  #asked = 0;

  /** `setup` is `{ dist, system, seed, runs, steps, mutants }`. */
  constructor(setup) {
    this.#setup = setup;
  }

  /** Its answer; `undefined` where it gave none. */
  async ask(question) {
    if (this.#asked++ % mutantsMax === 0) this.end();
    if (this.#child === undefined) {
      this.#child = fork(fileURLToPath(new URL('./runner.mjs', import.meta.url)), { stdio: 'ignore' });
      this.#child.send({ setup: this.#setup });
    }
    const child = this.#child;
    const answer = await new Promise((resolve) => {
      const done = (told) => {
        child.removeAllListeners();
        resolve(told);
      };
      child.once('message', done).once('exit', () => done());
      child.send(question);
    });
    // After a step without an end, nobody knows in what state it left the process.
    if (answer === undefined || answer.endless === true) this.end();
    if (answer?.failure !== undefined) throw new Error(answer.failure);
    return answer;
  }

  end() {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }
}

/** Runs `runs` seeds of the unchanged system, and records which mutants each of them reaches. */
export const takeSurvey = async (runner, firstSeed, runs) => {
  const survey = await runner.ask({ survey: Array.from({ length: runs }, (_, i) => firstSeed + i) });
  if (survey === undefined) throw new Error('the unchanged system could not be run');
  runner.end();
  return survey;
};

/** A goal that runs reach, and with the mutant none does: a campaign of these runs is not green either. */
const goalLost = (survey, number, reached) => {
  const goals = Object.keys(survey.runs[0].reached);
  const elsewhere = survey.runs.filter(({ covered }) => !covered.includes(number));
  const isReached = (run, goal) => run.reached[goal] > 0;
  return goals.find(
    (goal) =>
      survey.runs.some((run) => isReached(run, goal)) &&
      !(reached[goal] > 0) &&
      !elsewhere.some((run) => isReached(run, goal)),
  );
};

const runMutant = async (runner, survey, mutants, number) => {
  const quickestFirst = survey.runs.toSorted((a, b) => a.ms - b.ms);
  const met = quickestFirst.filter(({ covered }) => covered.includes(number));
  // What a protocol allows and no host does shows where it acts by itself; some of its code runs there alone.
  const byProtocol = /\/host[./]/.test(mutants[number].file) ? [] : met.length > 0 ? met : quickestFirst;
  const question = {
    mutant: number,
    runs: met.map(({ seed, traceHash }) => ({ seed, traceHash })),
    byProtocol: byProtocol.map(({ seed }) => ({ seed })),
  };
  if (met.length + byProtocol.length === 0) return { by: '', met: 0 };
  const answer = (await runner.ask(question)) ?? (await runner.ask(question)) ?? { by: 'ENDED' };
  if (answer.by !== '') return answer;
  const goal = goalLost(survey, number, answer.reached);
  return goal === undefined ? { by: '', met: met.length, same: answer.same } : { by: 'GOAL', rule: goal };
};

/** The verdict on `mutants[number]`. Its field `by` names the check that caught it, and is empty for a survivor. */
export const judge = async (runner, survey, mutants, number) => {
  const { old, instead, place } = mutants[number];
  return { name: nameOf(mutants[number]), place, old, instead, ...(await runMutant(runner, survey, mutants, number)) };
};

/** The lines of the final report: each survivor, and then the score. */
export const summaryOf = (verdicts) => {
  const lines = [];
  const sums = new Map();
  for (const { by, met, same, place, old, instead } of verdicts) {
    sums.set(by, (sums.get(by) ?? 0) + 1);
    const how = met === 0 ? 'never run' : same ? `${met} runs, all as before` : `${met} runs`;
    if (by === '') lines.push(`survived (${how}): ${place}: ${old} -> ${instead}`);
  }
  const survived = sums.get('') ?? 0;
  sums.delete('');
  const score = ((100 * (verdicts.length - survived)) / verdicts.length).toFixed(1);
  const counts = [...sums].map(([by, number]) => `${by} ${number}`).join(', ');
  return [...lines, `${score} % of ${verdicts.length} seen (${counts}); ${survived} survived`];
};

const dist = fileURLToPath(new URL('../../dist', import.meta.url));

/** The mutants that `seed` selects. Every machine with the same build gets the same list. */
export const drawMutants = ({ system, count, seed }) => drawn(allMutants(dist, system), count, seed);

/** Takes the survey, and returns a function that judges a mutant by its index in `drawMutants`. */
export const openJudge = async ({ system, count, seed, runs, steps }) => {
  const mutants = drawMutants({ system, count, seed });
  const runner = new Runner({ dist, system, seed, runs, steps, mutants });
  const survey = await takeSurvey(runner, seed, runs);
  return (number) => judge(runner, survey, mutants, number);
};
