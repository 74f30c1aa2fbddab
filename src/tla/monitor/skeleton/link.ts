/** Writes the skeleton of a module's link, in TypeScript. It type-checks, and fails until its author completes it. */
import { argOf, type Term } from '../../modules/terms.js';
import type { GeneratedMonitor } from '../compile.js';
import { effectsOf } from '../effects.js';
import type { ConstantUse } from '../expressions.js';
import type { LocalModule } from '../local-module.js';
import { channelType, sequenceType, variableType } from './types.js';

const indented = (depth: number, lines: readonly string[]): string =>
  lines.map((line) => `${'  '.repeat(depth)}${line}\n`).join('');

const quoted = ({ span }: Term): string => span.source.text.slice(span.start, span.end).replace(/\s+/g, ' ');

const constantLines = (name: string, use: ConstantUse): readonly string[] => {
  if (name === 'Nodes') return [use === 'set' ? 'Nodes: (node: EndPoint) => nodes.includes(node),' : 'Nodes: nodes,'];
  const todo = `todo('the constant ${name}')`;
  const lines: Readonly<Record<ConstantUse, readonly string[]>> = {
    value: [`${name}: ${todo}, // Its value, such as nodes[0]. An array stands for a set.`],
    elements: [`${name}: ${todo}, // An array of its elements.`],
    sequence: [`${name}: ${todo}, // An array of its items, in order.`],
    set: [`${name}: (element: unknown): boolean => ${todo}, // Whether the set has this element.`],
    function: [`${name}: (argument: unknown): unknown => ${todo},`],
    quorums: [
      '// Whether the nodes that pass the test include a majority.',
      `${name}: { within: (test: (node: EndPoint) => boolean) => 2 * nodes.filter(test).length > nodes.length },`,
    ],
  };
  return lines[use];
};

/** `compiledPath` is the import path of the generated monitor. */
export const linkSkeleton = (module: LocalModule, monitor: GeneratedMonitor, compiledPath: string): string => {
  const { name, constants, channels, variables, actions } = monitor;
  const steps = module.actions.map((action) => ({ ...action, ...effectsOf(action, module.roles) }));
  const sendersOf = (channel: string) => steps.filter(({ sends }) => sends === channel);
  const channelTypes = channels.map((channel) => `${channel}: ${channelType(module, channel, 'packet')};`);
  const carries = (isOfNodes: boolean): readonly string[] =>
    channels
      .filter((channel) => sendersOf(channel).some(({ node }) => (node !== undefined) === isOfNodes))
      .map((channel) => `// if (message.tag === '...') carry('${channel}', ...);`);
  const takes = steps
    .filter((step) => actions.includes(step.name))
    .map((step) => [`'${step.name}'`, ...step.parameters.map(({ local }) => local.name)].join(', '))
    .map((call) => `  // if (...) linked.take(${call});`);
  const observe = [
    '// The actions without a packet. This runs after the received packet of a step, and before its sent ones.',
    'observe: ({ before, after }, linked) => {',
    ...takes,
    '},',
  ];
  const adopted = variables.map(
    (variable) =>
      `${variable}: todo('the variable ${variable}'), // At first ${quoted(argOf(module.initial.get(variable) as Term, -1))}`,
  );
  const hasSequences = variables.some((variable) => variableType(module, variable).includes(sequenceType));
  return `/** The link: it translates the protocol's packets to those of ${name}.tla. Fill in each todo and each "...". */
import type { EndPoint, Linked, MonitorLink } from 'ironkeel/refinement';
import type { LinkTypes } from 'ironkeel/tla';
import { compiled } from '${compiledPath}';
import { protocol } from './protocol.js';

type Types = LinkTypes<typeof protocol>;

/** An element of each channel. */
type Channels = {
${indented(1, channelTypes)}};

/** One node's variables. A function that actions use only as v[n][k] needs only its changed values. */
type Variables = {
${indented(
  1,
  variables.map((variable) => `${variable}: ${variableType(module, variable)};`),
)}};

const todo = (what: string): never => {
  throw new Error(\`the link of ${name} does not give \${what} yet\`);
};

export const monitor: MonitorLink<Types> = {
  protocol,
  module: compiled,
  node: (me) => me,
  // These must satisfy the module's assumptions. The simulator checks those that it can evaluate.
  constants: ({ constants: { nodes } }) => ({
${indented(
  2,
  Object.entries(constants).flatMap(([constant, use]) => constantLines(constant, use)),
)}  }),
  // This runs for each packet that the node sends or receives.
  packet: ({ source, target, message }, linked) => {
    const carry = <C extends keyof Channels>(channel: C, element: Channels[C]) => linked.carry(channel, element);
${indented(2, carries(false))}    // Only a node has a monitor that checked the packet when it was sent.
    if (!linked.constants.nodes.includes(source)) return;
${indented(2, carries(true))}  },
${indented(1, takes.length === 0 ? [] : observe)}  // The variables of a node in this state, for a monitor that has not seen its past.
  adopt: (state${hasSequences ? ', linked' : ''}): Variables => ({
${indented(2, adopted)}  }),
};
`;
};
