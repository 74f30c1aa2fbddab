/**
 * Parses scenarios. A command starts with `> ` and is followed by its output; `>> ` suppresses the output. Comments
 * start with `#`. After the interaction tests of etcd's raft.
 */
import { withLineFeeds } from '../../platform/text/decode.js';
import { excerpt } from '../../platform/text/text-error.js';

/** A link, `a -> b`, with an optional message tag. */
export interface Way {
  readonly from: string;
  readonly to: string;
  /** `undefined` matches any message. */
  readonly tag: string | undefined;
}

/** A parsed command. */
export type Order =
  | { readonly do: 'cluster'; readonly nodes: number; readonly settings: Readonly<Record<string, string>> }
  | { readonly do: 'tick'; readonly ms: number }
  | { readonly do: 'wait'; readonly ms: number; readonly everyMs: number }
  | { readonly do: 'partition'; readonly nodes: readonly string[] }
  | { readonly do: 'run'; readonly node: string; readonly steps: number }
  | { readonly do: 'deliver' | 'drop' | 'repeat'; readonly way: Way | undefined }
  | { readonly do: 'crash' | 'forget'; readonly node: string }
  | { readonly do: 'reboot'; readonly node: string; readonly seed: number }
  | { readonly do: 'send'; readonly from: string; readonly to: string; readonly message: string }
  | { readonly do: 'show'; readonly node: string | undefined }
  | { readonly do: 'hide' | 'only'; readonly names: readonly string[] };

/** A comment or a command. `line` counts from 1. */
export interface Line {
  readonly line: number;
  readonly text: string;
  readonly order: Order | undefined;
  /** Whether the command's output is printed. */
  readonly isShown: boolean;
}

/** An error in a scenario. The message is one sentence, without a final period. */
export class ScenarioFault extends Error {
  override readonly name = 'ScenarioFault';
}

/** The syntax of all commands, shown after an unknown command. */
export const commands = [
  'cluster N [parameter=value ...]',
  'tick MS',
  'run NODE [STEPS]',
  'wait MS [EVERY]',
  'deliver [FROM -> TO [KIND]]',
  'drop FROM -> TO [KIND]',
  'repeat FROM -> TO [KIND]',
  'send CLIENT -> NODE MESSAGE',
  'partition NODE ...',
  'heal',
  'crash NODE',
  'forget NODE',
  'reboot NODE [SEED]',
  'show [NODE]',
  'hide NAME ...',
  'only [NAME ...]',
] as const;

const patterns: readonly (readonly [RegExp, (match: readonly (string | undefined)[]) => Order])[] = [
  [
    /^cluster (\d+)((?: [\w.-]+=\S+)*)$/,
    ([, nodes, settings = '']) => ({
      do: 'cluster',
      nodes: Number(nodes),
      settings: Object.fromEntries(
        settings
          .trim()
          .split(' ')
          .filter((part) => part !== '')
          .map((part) => part.split('=') as [string, string]),
      ),
    }),
  ],
  [/^tick (\d+)$/, ([, ms]) => ({ do: 'tick', ms: Number(ms) })],
  [/^run (\w+)(?: (\d+))?$/, ([, node = '', steps = '1']) => ({ do: 'run', node, steps: Number(steps) })],
  [/^wait (\d+)(?: ([1-9]\d*))?$/, ([, ms, every = '50']) => ({ do: 'wait', ms: Number(ms), everyMs: Number(every) })],
  [/^partition((?: \w+)+)$/, ([, nodes = '']) => ({ do: 'partition', nodes: nodes.trim().split(' ') })],
  [/^heal$/, () => ({ do: 'partition', nodes: [] })],
  [/^deliver$/, () => ({ do: 'deliver', way: undefined })],
  [
    /^(deliver|drop|repeat) (\w+) -> (\w+)(?: ([\w.]+))?$/,
    ([, verb, from = '', to = '', tag]) => ({ do: verb as 'deliver' | 'drop' | 'repeat', way: { from, to, tag } }),
  ],
  [/^(crash|forget) (\w+)$/, ([, verb, node = '']) => ({ do: verb as 'crash' | 'forget', node })],
  [/^reboot (\w+)(?: (\d{1,9}))?$/, ([, node = '', seed = '0']) => ({ do: 'reboot', node, seed: Number(seed) })],
  [/^send (\w+) -> (\w+) (.+)$/, ([, from = '', to = '', message = '']) => ({ do: 'send', from, to, message })],
  [/^show(?: (\w+))?$/, ([, node]) => ({ do: 'show', node })],
  [/^only((?: [\w.]+)*)$/, ([, names = '']) => ({ do: 'only', names: names.split(' ').slice(1) })],
  [/^hide((?: [\w.]+)+)$/, ([, names = '']) => ({ do: 'hide', names: names.trim().split(' ') })],
];

/** Nodes get the addresses 10.0.0.1 and up. */
const nodesMax = 250;

/** The whole cluster is judged after every step, so long runs are slow. */
const runStepsMax = 10_000;

/** About 30 years: sums of times stay exact. */
const tickMsMax = 1e12;

const checkLimits = (order: Order, line: number): void => {
  const check = (found: number, max: number, what: string): void => {
    if (found > max) throw new ScenarioFault(`line ${line}: found ${found} ${what}; the limit is ${max}`);
  };
  if (order.do === 'cluster') check(order.nodes, nodesMax, 'nodes');
  if (order.do === 'run') check(order.steps, runStepsMax, 'steps');
  if (order.do === 'wait') check(Math.ceil(order.ms / order.everyMs), runStepsMax, 'rounds');
  if (order.do === 'tick' || order.do === 'wait') check(order.ms, tickMsMax, 'milliseconds');
};

/** The maximum length of a command, excluding the message of `send`. Each word is allocated as a string. */
const commandLengthMax = 65_536;

/** Normalizes the spaces between words, except in the message of `send`. Returns `undefined` if it is too long. */
const spaced = (command: string): string | undefined => {
  const [, words = command, message = ''] = /^(send\s+\w+\s*->\s*\w+\s+)(.*)$/s.exec(command) ?? [];
  if (words.length > commandLengthMax) return undefined;
  return words.replace(/\s*->\s*/, ' -> ').replace(/\s+/g, ' ') + message;
};

const orderIn = (command: string): Order | undefined => {
  for (const [pattern, order] of patterns) {
    const match = pattern.exec(command);
    if (match !== null) return order(match);
  }
  return undefined;
};

/** The comment or command on a line; `undefined` for a line of output. Throws a `ScenarioFault`. */
const lineIn = (raw: string, line: number): Line | undefined => {
  const typed = raw.trim();
  if (typed.startsWith('#')) return { line, text: raw.trimEnd(), order: undefined, isShown: true };
  const sign = /^>{0,2}/.exec(typed)?.[0] ?? '';
  const command = spaced(typed.slice(sign.length).trim());
  if (command === undefined) {
    if (sign === '') return undefined;
    throw new ScenarioFault(`line ${line}: found a command of more than ${commandLengthMax} characters; split it`);
  }
  const order = orderIn(command);
  if (sign === '' && order === undefined) return undefined;
  // Reject a command that lacks its prefix. It would be treated as output, and updating the scenario would delete it.
  if (sign === '') throw new ScenarioFault(`line ${line}: found the command ${excerpt(command)} without "> "; add it`);
  if (order === undefined)
    throw new ScenarioFault(`line ${line}: unknown command: ${command}; the commands are ${commands.join('; ')}`);
  checkLimits(order, line);
  return { line, text: `${sign} ${command}`, order, isShown: sign === '>' };
};

/** Each line becomes an object, so the size of the file alone does not bound the memory. */
export const linesMax = 1_000_000;

/** Library callers may pass the text of a file as it was saved. */
const linesOf = (text: string): readonly string[] => {
  const lines = withLineFeeds(text.replace(/^\ufeff/, '')).split('\n', linesMax + 2);
  if (lines.length > linesMax + 1) throw new ScenarioFault(`found more than ${linesMax} lines, which is the limit`);
  return lines;
};

/** `text` with the blanks that `runScenario` writes, to be compared with its result. Throws a `ScenarioFault`. */
export const normalScenario = (text: string): string => {
  const lines = linesOf(text).map((raw, i) => lineIn(raw, i + 1)?.text ?? raw.trimEnd());
  return `${lines.join('\n').trimEnd()}\n`;
};

/** Parses the comments and commands, and skips their output. Throws a `ScenarioFault`. */
export const readScenario = (text: string): readonly Line[] =>
  linesOf(text).flatMap((raw, i) => lineIn(raw, i + 1) ?? []);
