/** Runs the monitors of three nodes and the model checker's evaluator on the same random steps of a random module. */
import type * as Tables from '../../../src/refinement/monitor/table.js';
import type { State } from '../../../src/tla/compiler/emitter.js';
import type { compileMonitor } from '../../../src/tla/monitor/compile.js';
import { fromJavaScript } from '../../../src/tla/service/from-javascript.js';
import { LoadedModule } from '../../../src/tla/service/loaded-module.js';
import { majoritiesOf } from '../../../src/tla/service/proved-module.js';
import { Source, TlaError } from '../../../src/tla/syntax/source.js';
import { isSame } from '../../../src/tla/values/compare.js';
import { show } from '../../../src/tla/values/show.js';
import type { Value } from '../../../src/tla/values/value.js';
import { Choices } from '../generated/choices.js';
import { channels, type RandomAction, RandomModule, type Type } from './random-module.js';

/** The code under test. */
export type Compiler = typeof Tables & { readonly compileMonitor: typeof compileMonitor };

type Act = (...args: unknown[]) => string | undefined;

export interface NodeMonitor {
  readonly variables: Record<string, unknown>;
  readonly hear: Record<string, Act[]>;
  readonly say: Record<string, Act[]>;
  readonly take: Record<string, Act>;
}

/** How many steps had each outcome in the evaluator. */
export type Outcomes = Record<'taken' | 'disabled' | 'undefined', number>;

const nodes = ['a', 'b', 'c'];
/** An argument in STRING may be "z". */
const names = [...nodes, 'z'];
const weights = new Map(names.map((node, i) => [node, i]));
const partner = (node: string, flag: boolean): string => (flag ? node : (nodes.at(nodes.indexOf(node) - 1) as string));
const byNode = <T>(value: (node: string) => T, keys = nodes): Map<string, T> =>
  new Map(keys.map((node) => [node, value(node)]));

const evaluatorConstants = {
  Nodes: new Set(nodes),
  Members: new Set(nodes),
  Teams: new Set([new Set(['a']), new Set(['b', 'c'])]),
  Seats: new Set(nodes),
  Small: new Set([0, 1, 2]),
  First: 'a',
  Weight: weights,
  Partner: byNode((node) => new Map([true, false].map((flag) => [flag, partner(node, flag)])), names),
  Limits: { low: 1, high: 2 },
  Quorums: majoritiesOf(nodes),
  QuorumsOf: byNode((node) => new Set([new Set([node]), new Set(nodes.filter((other) => other !== node))]), names),
};

const withinOf = (quorums: ReadonlySet<ReadonlySet<string>>) => ({
  within: (test: (node: string) => boolean) => [...quorums].some((quorum) => [...quorum].every(test)),
});

const linkConstants = {
  Seats: (x: string) => nodes.includes(x),
  Small: (x: number) => evaluatorConstants.Small.has(x),
  First: 'a',
  Weight: (node: string) => weights.get(node),
  Partner: (node: string) => (flag: boolean) => partner(node, flag),
  Limits: evaluatorConstants.Limits,
  Quorums: withinOf(evaluatorConstants.Quorums),
  QuorumsOf: (node: string) => withinOf(evaluatorConstants.QuorumsOf.get(node) as Set<Set<string>>),
};

const listedConstants = { Members: nodes, Teams: [['a'], ['b', 'c']] };

/** The domain of each sparse variable of a node, with its initial values. */
const sparseValues = (node: string): Readonly<Record<string, Map<unknown, unknown>>> => ({
  marks: new Map([0, 1, 2].map((k) => [k, k + (weights.get(node) as number)])),
  piles: byNode(() => new Set()),
  grid: new Map([0, 1, 2].map((k) => [k, byNode(() => 0)])),
});

/** Loads generated code, and returns a function that starts the monitor of a node. */
export const monitorsOf = (compiler: Compiler, source: Source) => {
  const { code } = compiler.compileMonitor(source);
  const { keys, create } = new Function(`'use strict';\n${code.replace('export const compiled =', 'return')}`)();
  const tools = { same: compiler.same, set: (rows: unknown[]) => new compiler.Table(keys, rows) };
  return { code, keys, start: (node: unknown, constants: object): NodeMonitor => create(node, constants, tools) };
};

/** A value in which arrays stand for sets. If `isWrong`, one part of it may be outside its type. */
const randomValue = (random: Choices, type: Type, isWrong: boolean): unknown => {
  if (isWrong && random.chance(0.3)) return random.oneOf<unknown>(-1, 7, 'z', true, [], { key: 1 }, [1]);
  const of = (part: Type): unknown => randomValue(random, part, isWrong);
  const extra = isWrong && random.chance(0.3) ? { extra: 0 } : {};
  if (type === 'bool') return random.chance(0.5);
  if (type === 'int') return random.int(0, 3);
  if (type === 'node') return random.pick(nodes);
  if (type === 'row') return { key: of('int'), owner: of('node'), ...extra };
  if (type === 'packet') return { row: of('row'), rows: of('rows'), size: random.int(0, 2), ...extra };
  return Array.from({ length: random.int(0, 3) }, () => of('row'));
};

const withSets = (value: unknown): unknown => {
  if (Array.isArray(value)) return new Set(value.map(withSets));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([field, part]) => [field, withSets(part)]));
};

/** The entries of a function in a checkpoint. An argument that is not a string is JSON after a `#`. */
const entriesOf = (stored: object): [unknown, unknown][] =>
  Object.entries(stored).map(([field, part]) => [
    field[0] === '#' ? JSON.parse(field.slice(1)) : field,
    withSets(part),
  ]);

const variableOf = (code: string, name: string, node: string, stored: unknown): unknown => {
  // The compiler makes `tally` sparse only in a module that never uses it whole.
  const ofTally = name === 'tally' && code.includes('tally$sparse') ? byNode((one) => weights.get(one)) : undefined;
  const initial = name === 'ledger' ? [] : (ofTally ?? sparseValues(node)[name]);
  return initial === undefined ? withSets(stored) : new Map([...initial, ...entriesOf(stored as object)]);
};

class Comparison {
  readonly #random: Choices;
  readonly #compiler: Compiler;
  readonly #module: RandomModule;
  readonly #reference: LoadedModule;
  readonly #code: string;
  readonly #keys: readonly string[];
  readonly #monitors: Map<string, NodeMonitor>;
  readonly #sent = new Map(Object.keys(channels).map((channel) => [channel, [] as unknown[]]));
  /** The values of each variable when they were last found equal. */
  readonly #compared = new Map<string, { json: string; expected: Value }>();
  #state: State = [];

  constructor(compiler: Compiler, module: RandomModule, random: Choices) {
    const source = new Source('M.tla', module.text);
    const { code, keys, start } = monitorsOf(compiler, source);
    this.#code = code;
    this.#random = random;
    this.#compiler = compiler;
    this.#module = module;
    this.#keys = keys;
    this.#reference = new LoadedModule(source as never, { constants: evaluatorConstants });
    const listed = compiler.withTables(listedConstants, keys);
    // A module may use Teams only in the form of a quorum.
    Object.assign(listed.Teams, withinOf(evaluatorConstants.Teams));
    this.#monitors = byNode((node) => start(node, { ...linkConstants, ...listed }));
    this.#reference.initialStates([], (state) => {
      this.#state = state;
      return true;
    });
    this.#compareStates();
  }

  step(): keyof Outcomes {
    const random = this.#random;
    const node = random.pick(nodes);
    const monitor = this.#monitors.get(node) as NodeMonitor;
    const action = random.pick(this.#module.actions.filter(({ receives }) => this.#canReceive(receives)));
    const args = this.#argumentsOf(action);
    const call = `${action.name}(${JSON.stringify([node, ...args]).slice(1, -1)})`;
    // The environment may add any packet at any time, so it does so just before the node receives that packet.
    if (action.receives === 'asks') this.#takeInReference('Ask', args);
    const outcome = this.#takeInReference(action.name, [node, ...args]);
    const refusal = this.#functionOf(monitor, action)(...args.map((arg) => this.#compiler.withTables(arg, this.#keys)));
    if ((outcome === 'taken') !== (refusal === undefined))
      throw new Error(`${call} is ${outcome} in the evaluator, but the monitor returned ${refusal}`);
    if (outcome === 'disabled') this.#compareGuards(action, [node, ...args], refusal as string);
    if (outcome === 'taken') this.#sent.get(action.sends ?? '')?.push(args[0]);
    this.#compareStates(call);
    // A node restarts from a checkpoint.
    if (random.chance(0.02))
      Object.assign(
        monitor.variables,
        this.#compiler.withTables(JSON.parse(JSON.stringify(monitor.variables)), this.#keys),
      );
    return outcome;
  }

  #canReceive(channel: string | undefined): boolean {
    return channel === undefined || channel === 'asks' || this.#sent.get(channel)?.length !== 0;
  }

  #argumentsOf({ receives, parameters }: RandomAction): unknown[] {
    const random = this.#random;
    if (receives !== undefined && receives !== 'asks') return [random.pick(this.#sent.get(receives) ?? [])];
    const isWrong = random.chance(0.15);
    return parameters.map((type) => randomValue(random, type, isWrong));
  }

  #functionOf(monitor: NodeMonitor, { name, receives, sends }: RandomAction): Act {
    const listed = receives ? monitor.hear[receives] : sends ? monitor.say[sends] : [monitor.take[name] as Act];
    const act = listed?.find((one) => one?.name === `${name}$`);
    if (act === undefined || (name in monitor.take && (receives ?? sends) !== undefined))
      throw new Error(`the monitor lists ${name} in the wrong place`);
    return act;
  }

  #takeInReference(name: string, args: readonly unknown[]): keyof Outcomes {
    const values = this.#reference.argumentsOf(name, args.map(withSets));
    const found: State[] = [];
    try {
      this.#reference.successors(name)?.(this.#state, (next) => found.push(next) < 0, values);
    } catch (error) {
      if (error instanceof TlaError) return 'undefined';
      throw error;
    }
    this.#state = found[0] ?? this.#state;
    return found.length > 0 ? 'taken' : 'disabled';
  }

  /** A refusal names the action, and the line of the first false guard unless an argument is outside its set. */
  #compareGuards({ name, guardCount }: RandomAction, args: readonly unknown[], refusal: string): void {
    const [, named, line, text] = /^(\w+), M\.tla:(\d+):\d+: (.*)$/.exec(refusal) ?? [];
    const written = this.#module.text.split('\n')[Number(line) - 1] ?? '';
    if (named === name && /^(Next|Row|Packet) ==/.test(written) && /^p\d \\in /.test(text ?? '')) return;
    const guards = Array.from({ length: guardCount }, (_, i) => `${name}G${i}`);
    const isTrue = (guard: string): boolean => {
      try {
        return this.#reference.test(guard, args.map(withSets), this.#state);
      } catch {
        throw new Error(`an argument is outside its set, but the monitor returned ${refusal}`);
      }
    };
    const first = guards.find((guard) => !isTrue(guard));
    if (named !== name || !written.endsWith(`\\* ${first}`) || !written.includes(text as string))
      throw new Error(`the first false guard is ${first}, but the monitor returned ${refusal}`);
  }

  #compareStates(after = 'Init'): void {
    const { atoms, variables } = this.#reference.spec.modules;
    const ofEvaluator = (name: string) => this.#state[variables.findIndex((variable) => variable.name === name)];
    for (const name of Object.keys(this.#module.variables)) {
      const json = JSON.stringify(nodes.map((node) => this.#monitors.get(node)?.variables[name]));
      const expected = ofEvaluator(name) as Value;
      const compared = this.#compared.get(name);
      if (compared?.json === json && compared.expected === expected) continue;
      const parsed: unknown[] = JSON.parse(json);
      const values = byNode((node) => variableOf(this.#code, name, node, parsed[nodes.indexOf(node)]));
      const found = fromJavaScript(values, atoms, name);
      if (!isSame(found, expected))
        throw new Error(`after ${after}, ${name} is ${show(found)} instead of ${show(expected)}`);
      this.#compared.set(name, { json, expected });
    }
  }

  compareChannels(): void {
    const { atoms, variables } = this.#reference.spec.modules;
    for (const channel of ['packets', 'notes', 'lists']) {
      const sent = fromJavaScript(withSets(this.#sent.get(channel)), atoms, channel);
      if (!isSame(sent, this.#state[variables.findIndex(({ name }) => name === channel)] as Value))
        throw new Error(`the monitors sent other packets to ${channel} than the evaluator did`);
    }
  }
}

/** Adds the outcomes of one module's steps to `outcomes`. Throws at the first difference. */
export const compareOn = (
  compiler: Compiler,
  seed: number,
  steps: number,
  outcomes: Outcomes,
  hasFunctions = false,
): void => {
  const random = new Choices(seed);
  const module = new RandomModule(random, hasFunctions);
  try {
    const comparison = new Comparison(compiler, module, random);
    for (let i = 0; i < steps; i++) outcomes[comparison.step()]++;
    comparison.compareChannels();
  } catch (error) {
    throw new Error(`seed ${seed}: ${(error as Error).message}\n${module.text}`, { cause: error });
  }
};
