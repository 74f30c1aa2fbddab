/** Writes the skeleton of a module's link, in TypeScript. It type-checks, and fails until its author completes it. */
import type { ConstantUse, Shape } from '../../../refinement/monitor/outline.js';
import type { GeneratedMonitor } from '../compile.js';
import type { LocalModule } from '../local-module.js';

const constantLine = (name: string, use: ConstantUse): string => {
  const todo = `todo('the constant ${name}')`;
  const lines: Readonly<Record<ConstantUse, string>> = {
    value: `${todo}, // Its value, such as nodes[0]. An array stands for a set.`,
    elements: `${todo}, // An array of its elements.`,
    sequence: `${todo}, // An array of its items, in order.`,
    set: `${todo}, // A function that tells whether the set has an element.`,
    function: `${todo}, // A function.`,
    quorums: `${todo}, // For majorities: { within: (test) => 2 * nodes.filter(test).length > nodes.length }`,
  };
  return `${name}: ${lines[use]}`;
};

/** What a channel's function returns, with a gap for each value. */
const gapsOf = (element: Shape): string => {
  const [form] = element.kind === 'record' ? element.forms : [];
  const fields = Object.keys(form ?? {}).map((field) => `${field}: ...`);
  return form === undefined ? '...' : `({ ${fields.join(', ')} })`;
};

/** A part of the link with one line for each name, or nothing if there is no name. */
const part = (comment: string, start: string, lines: readonly string[], end: string): readonly string[] =>
  lines.length === 0 ? [] : [`// ${comment}`, start, ...lines.map((line) => `  ${line}`), end];

/** `compiledPath` is the import path of the generated monitor. */
export const linkSkeleton = (module: LocalModule, monitor: GeneratedMonitor, compiledPath: string): string => {
  const { name, actions, variables, outline } = monitor;
  const constants = Object.entries(outline.constants).flatMap(([constant, { use, default: kind }]) =>
    kind === undefined ? [constantLine(constant, use)] : [],
  );
  const channels = Object.entries(outline.channels);
  const takes = module.actions
    .filter((action) => actions.includes(action.name))
    .map((action) => [`'${action.name}'`, ...action.parameters.map(({ local }) => local.name)].join(', '));
  const parts = [
    ...part("These must satisfy the module's assumptions.", 'constants: ({ nodes }) => ({', constants, '}),'),
    ...part(
      'Only for a channel or a field that has no namesake among the messages. Replace TAG.',
      'channels: {',
      channels.map(([channel, { element }]) => `// ${channel}: { TAG: (message) => ${gapsOf(element)} },`),
      '},',
    ),
    ...part(
      "Only for a name that is no field of the protocol's state.",
      'variables: {',
      [
        ...variables.map((variable) => `// ${variable}: (state) => ...,`),
        ...channels.flatMap(([channel, { isRead }]) =>
          isRead ? [`// ${channel}: (state) => ..., // The received packets on which the node may still act.`] : [],
        ),
      ],
      '},',
    ),
    ...part(
      'The actions without a packet. This runs after the received packet of a step, and before its sent ones.',
      'observe: ({ before, after }, linked) => {',
      takes.map((call) => `// if (...) linked.take(${call});`),
      '},',
    ),
  ];
  const todo = `const todo = (what: string): never => {
  throw new Error(\`the link of ${name} does not give \${what} yet\`);
};

`;
  return `/** The link from the protocol to ${name}.tla. It lists only what has no namesake and no default. */
import { linkOf } from 'ironkeel/refinement';
import { compiled } from '${compiledPath}';
import { protocol, schema } from './protocol.js';

${constants.length === 0 ? '' : todo}export const monitor = linkOf(protocol, {
  schema,
  module: compiled,
${parts.map((line) => `  ${line}\n`).join('')}});
`;
};
