/** The constants of a link from `linkOf`: those that its author gives, and the defaults. This file is trusted. */
import type { EndPoint } from '../../../spec/endpoint.js';
import type { ConstantDefault, ConstantUse, Outline } from '../outline.js';
import type { Row } from '../table.js';
import { isPlaceholder, placeholderNamed } from './values.js';

const defaultValue = (name: string, kind: ConstantDefault | undefined, nodes: readonly EndPoint[]): unknown => {
  if (kind === 'nodes') return nodes;
  if (kind === 'placeholder') return placeholderNamed(name);
  if (kind === 'anyValue') return () => true;
  if (kind === undefined) return undefined;
  return {
    within: (test: (node: EndPoint) => boolean) => 2 * nodes.filter((node) => test(node)).length > nodes.length,
  };
};

/** Modules assume that a placeholder is in no set, as in `None \notin Values`. */
const asUsed = (value: unknown, use: ConstantUse): unknown => {
  const elements = value instanceof Set ? [...value] : value;
  if (use !== 'set') return elements;
  if (Array.isArray(elements) && elements.every((element) => typeof element !== 'object'))
    return (element: unknown) => elements.includes(element);
  return typeof value === 'function' ? (element: unknown) => !isPlaceholder(element) && value(element) : value;
};

/** A constant without a value is left out. The generated code then refuses to start, and names it. */
export const withDefaultConstants = ({ constants }: Outline, given: Row, nodes: readonly EndPoint[]): Row => {
  const values = Object.entries(constants).map(([name, { use, default: kind }]) => [
    name,
    asUsed(given[name] ?? defaultValue(name, kind, nodes), use),
  ]);
  // The simulator also checks the assumptions about constants that only the proof uses.
  return { ...given, ...Object.fromEntries(values) };
};
