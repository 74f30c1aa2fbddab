/** Part of the first release's lock, copied as a user's system. */
import type { EndPoint } from 'ironkeel';
import { E } from 'ironkeel';

export interface Parameters {
  readonly holdMs: number;
  readonly resendMs: number;
  readonly receiveMax: number;
}

export const defaultParameters: Parameters = { holdMs: 100, resendMs: 50, receiveMax: 64 };

export const parameterRanges: Readonly<Record<keyof Parameters, { readonly min: number; readonly max: number }>> = {
  holdMs: { min: 1, max: 3_600_000 },
  resendMs: { min: 1, max: 3_600_000 },
  receiveMax: { min: 1, max: 4_096 },
};

export interface LockConfiguration {
  readonly nodes: readonly EndPoint[];
  readonly parameters: Parameters;
}

export const lockConfiguration = (
  nodes: readonly EndPoint[],
  parameters: Readonly<Record<string, number>> = {},
): E.Either<readonly string[], LockConfiguration> => {
  const mistakes: string[] = [];
  if (nodes.length < 2) mistakes.push('a lock goes round between nodes: give it at least two');
  if (new Set(nodes).size !== nodes.length) mistakes.push('two nodes have one address: give each node its own');
  for (const [name, value] of Object.entries(parameters)) {
    const range = Object.hasOwn(parameterRanges, name) ? parameterRanges[name as keyof Parameters] : undefined;
    if (range === undefined)
      mistakes.push(`unknown parameter "${name}": the known ones are ${Object.keys(parameterRanges).join(', ')}`);
    else if (!Number.isSafeInteger(value) || value < range.min || value > range.max) {
      mistakes.push(`${name} must be a whole number from ${range.min} to ${range.max}, and is ${value}`);
    }
  }
  return mistakes.length > 0
    ? E.left(mistakes)
    : E.right({ nodes, parameters: { ...defaultParameters, ...parameters } });
};
