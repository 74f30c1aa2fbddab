/** Random walks of a model. An item is what `explore MODEL --random N` does for one seed. */

import { type FoundViolation, ModelFault, randomWalks, traceItf, type Walked } from '../../../checks/explorer/index.js';
import { jointScope, type SearchScope } from '../../../checks/explorer/scope.js';
import { explorationNamed, fullModelName, type ModelRequest } from '../../../cluster/registry/explorations.js';
import { splitModelName } from '../../../cluster/registry/model-names.js';
import { moduleOf, systemNamed } from '../../../cluster/registry/systems.js';
import { exitCodes, UsageError } from '../../../platform/outcome.js';
import type { Kind, LocalNames, Outcome, Plan, Report, Tally } from '../../../tools/campaign/kind.js';
import { scopeLines } from '../../commands/explore/scope-lines.js';
import { printViolations, violationTraceOf } from '../../commands/explore/traces.js';
import { undecidedByWalks, unexaminedLines } from '../../commands/explore/unexamined.js';
import { again, type ModelFlags, modelOf, requestOf } from '../../commands/explore.js';
import { explorationPlantNamed } from '../../plants/plants.js';
import { digestsOf, localName } from '../local-code.js';

/** The flags of `campaign submit walks`. */
export interface WalkFlags extends ModelFlags {
  readonly runs: number;
  readonly random: number;
  readonly steps: number;
  readonly stepLimit: number;
}

interface Settings {
  /** The full name. */
  readonly model: string;
  readonly request: ModelRequest;
  readonly plant?: string | undefined;
  readonly seed: number;
  readonly walks: number;
  readonly steps: number;
  readonly stepMsMax: number;
  /** The command for this model, without the flags of the walk. */
  readonly command: string;
}

type Value = Walked | { readonly fault: string };

/** Checks the flags against the model, and describes the campaign. */
export const planWalks = async (name: string, flags: WalkFlags): Promise<Plan> => {
  const { runs, random: walks, steps, plant, seed = Math.floor(Math.random() * 2 ** 31) } = flags;
  if (/\.tla$/i.test(name))
    throw new UsageError(`${name} is a TLA+ spec, and a campaign needs a module that exports it as a model.`);
  const entry = await explorationNamed(name);
  if (entry === undefined) throw new UsageError(`There is no model "${name}": "ironkeel explore --help" lists them.`);
  const model = await fullModelName(name);
  if (plant !== undefined && (await explorationPlantNamed(model, plant)) === undefined)
    throw new UsageError(`The model ${name} has no plant "${plant}".`);
  const request = await requestOf(name, entry, flags);
  await modelOf(name, request);
  const command = again(name, request, entry, flags);
  const settings: Settings = { model, request, plant, seed, walks, steps, stepMsMax: flags.stepLimit * 1000, command };
  const modules = digestsOf([splitModelName(model)?.system ?? model]);
  const summary = `${runs} seeds of ${name} from seed ${seed}, with ${walks} random walks each`;
  return { kind: 'walks', settings, items: runs, modules, summary };
};

const isWord = (text: string): boolean => /^[\w-]+$/.test(text);

/** Any other name than these would be looked up as a module, and so let the queue choose what is loaded. */
const localModel = (names: LocalNames, model: string): string => {
  const parts = splitModelName(model);
  if (parts !== undefined && isWord(parts.model)) return `${localName(names, parts.system)}/${parts.model}`;
  return isWord(model) && !Object.hasOwn(names, model) && moduleOf(model) === undefined
    ? model
    : localName(names, model);
};

const replayOf = ({ command, walks, seed, steps }: Settings, item: number): string =>
  `${command} --random ${walks} --seed ${seed + item} --steps ${steps}`;

const open = async (settings: Settings, names: LocalNames): Promise<(item: number) => Promise<Outcome<Value>>> => {
  const { request, seed, walks, steps, stepMsMax } = settings;
  const name = localModel(names, settings.model);
  const parts = splitModelName(name);
  if (parts !== undefined && !Object.hasOwn((await systemNamed(parts.system)).explorations, parts.model))
    throw new UsageError(`this worker has no model ${name}.`);
  const model = await modelOf(name, request);
  return async (item) => {
    try {
      const walked = await randomWalks(model, { seed: seed + item, walks, steps, stepMsMax });
      const [found] = walked.found;
      if (found === undefined) return { value: walked };
      const { trace } = found;
      // The model's own values need not survive JSON.
      const shown = trace.map((step) => ({ ...step, taken: undefined, value: undefined }));
      return {
        value: { ...walked, found: [{ ...found, trace: shown }] },
        counterexample: traceItf(trace, { model: model.name, ...violationTraceOf(found) }),
        lastItem: item,
      };
    } catch (error) {
      if (!(error instanceof ModelFault)) throw error;
      return { value: { fault: `seed ${seed + item}: ${error.message}` }, lastItem: item };
    }
  };
};

class WalkTally implements Tally<Value> {
  readonly #settings: Settings;
  readonly #sums = { runs: 0, walks: 0, steps: 0 };
  readonly #reached: Record<string, number> = {};
  #violation: { readonly item: number; readonly found: readonly FoundViolation[] } | undefined;
  #scope: SearchScope | undefined;
  #fault: string | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  add(item: number, value: Value): void {
    if ('fault' in value) {
      this.#fault ??= value.fault;
      return;
    }
    this.#scope = jointScope(this.#scope ?? value, value);
    this.#sums.runs++;
    this.#sums.walks += value.walks;
    this.#sums.steps += value.steps;
    for (const [goal, count] of Object.entries(value.reached)) this.#reached[goal] = (this.#reached[goal] ?? 0) + count;
    if (value.found.length > 0) this.#violation ??= { item, found: value.found };
  }

  report(): Report {
    const { model, seed, request } = this.#settings;
    const { runs, walks, steps } = this.#sums;
    const fields = {
      system: model,
      seed,
      random: true,
      ...this.#sums,
      reached: this.#reached,
      violations: 0,
      found: [],
    };
    const hasEnded = this.#fault !== undefined || this.#violation !== undefined;
    const walked = { unexamined: this.#scope?.unexamined, reached: this.#reached };
    const unexamined = hasEnded ? [] : undecidedByWalks(walked, request.safetyOnly === true);
    for (const line of unexaminedLines(unexamined, 'run ironkeel explore')) process.stdout.write(`${line}\n`);
    process.stdout.write(`${model}: ${walks} random behaviors, ${steps} steps, ${runs} seeds from seed ${seed}\n`);
    for (const [goal, count] of Object.entries(this.#reached))
      process.stdout.write(`reached: ${goal}: ${count} times\n`);
    if (this.#fault !== undefined) {
      process.stderr.write(`ironkeel: the model cannot be explored: ${this.#fault}\n`);
      return { exitCode: exitCodes.internal, fields: { ...fields, fault: this.#fault } };
    }
    if (this.#violation === undefined) {
      if (this.#scope !== undefined) for (const line of scopeLines(this.#scope)) process.stdout.write(`${line}\n`);
      process.stdout.write('0 violations; random sampling does not cover every state\n');
      return {
        exitCode:
          this.#scope?.inconclusive === undefined && unexamined.length === 0 ? exitCodes.ok : exitCodes.inconclusive,
        fields: { ...fields, ...this.#scope, unexamined },
      };
    }
    const { item } = this.#violation;
    const replay = replayOf(this.#settings, item);
    printViolations(this.#violation.found, replay);
    const found = this.#violation.found.map((violation) => ({ ...violation, seed: seed + item, replay }));
    return {
      exitCode: exitCodes.violation,
      fields: { ...fields, violations: found.length, found },
      counterexample: { item, suffix: '.itf.json' },
    };
  }
}

/** Random walks. */
export const walksKind: Kind<Settings, Value> = {
  unit: 'seeds',
  preparatoryItems: 0,
  startsProcesses: false,
  label: ({ seed }, item) => `seed ${seed + item}`,
  replay: replayOf,
  plantOf: ({ model, plant }, names) => {
    // The loader takes everything before the last slash for a module.
    if (plant?.includes('/')) throw new UsageError(`it names "${plant}", which is not the ID of a plant.`);
    return plant && `explore/${localModel(names, model)}/${plant}`;
  },
  open,
  tally: (settings) => new WalkTally(settings),
};
