/** `**`, `Intl` and the texts of built-in errors differ between versions of Node.js, which then looks like an edit. */
import type { CodeRecord } from './code-file.js';

const procedure = 'follow "Change Node.js" in docs/upgrade.md';

/** The parts of Node.js on which results depend. */
export const runtimeParts: Readonly<Record<string, string | undefined>> = {
  V8: process.versions.v8,
  ICU: process.versions.icu,
  'time zone data': process.versions.tz,
};

/** The warning about the peer `id`, if there is a reason. */
export const peerRuntimeWarning = (
  id: string,
  { runtime }: CodeRecord,
  parts: typeof runtimeParts,
): string | undefined => {
  const others = Object.entries(parts).filter(([name, version]) => version !== runtimeParts[name]);
  if (others.length === 0) return undefined;
  const details = others.map(([name, version]) => `, ${name} ${version} instead of ${runtimeParts[name]}`).join('');
  return `This node runs Node.js ${process.versions.node}, and node ${id} has Node.js ${runtime}${details}. They can compute different results, which stops a replica. To avoid that, ${procedure}.`;
};

/** Whether `record` was written under another major version of Node.js. */
export const isOtherMajor = ({ runtime = process.versions.node }: CodeRecord): boolean =>
  Number.parseInt(runtime, 10) !== Number.parseInt(process.versions.node, 10);

/** The sentences to put before the advice on a difference from `record`. */
export const runtimeAdvice = ({ runtime }: CodeRecord): string => {
  if (runtime === undefined) return `If you have changed Node.js, which can compute other results, ${procedure}. `;
  if (runtime === process.versions.node) return '';
  return `That code ran on Node.js ${runtime}, and this is Node.js ${process.versions.node}, which can compute other results. Change the code and Node.js in separate deployments, and ${procedure}. `;
};
