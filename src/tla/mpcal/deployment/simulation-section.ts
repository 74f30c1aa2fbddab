/** Reads the `simulation` part of a deployment section. */
import { askedOf, wordsOf } from '../../../define/clients/ask-words.js';
import { requestArgumentsIn } from './client-section.js';
import type { Deployment } from './deployment.js';
import { type Entry, expectedAmong } from './entry.js';

export interface SimulationSettings {
  /** The smallest and the largest number of nodes. */
  readonly least: number;
  readonly most: number;
  /** What simulated clients send. */
  readonly asks: readonly string[];
  /** How many nodes may be lost for good. */
  readonly tolerates: 'none' | 'minority' | 'allButOne';
  readonly eventually: Entry | undefined;
  /** The reason for each exception to the default clients' checks. */
  readonly exceptions: Readonly<Record<string, string>>;
}

const nodesMax = 64;

const sizesIn = (entry: Entry, fallback: number): readonly [number, number] => {
  const { value = fallback } = entry;
  const [least, most, ...rest] = Array.isArray(value) ? (value as unknown[]) : [value, value];
  const isSize = (size: unknown): size is number =>
    Number.isInteger(size) && (size as number) >= 1 && (size as number) <= nodesMax;
  if (isSize(least) && isSize(most) && least <= most && rest.length === 0) return [least, most];
  return entry.refuse(`expected a number of nodes from 1 to ${nodesMax}, or a range such as [3, 5]`);
};

const asksIn = (entry: Entry, clients: Entry): string[] => {
  const requests = requestArgumentsIn(clients);
  const wordsFor = (name: string, argument: string): readonly string[] => {
    const { value = 'STRING' } = clients.at('requests').at(name).at('types').at(argument);
    return value === 'STRING' ? ['a', 'b'] : value === 'BOOLEAN' ? ['true', 'false'] : ['1', '2'];
  };
  if (!entry.isGiven)
    return [
      ...new Set(
        [...requests].flatMap(([name, args]) =>
          [0, 1].map((i) => askedOf([name, ...args.map((arg) => wordsFor(name, arg)[i] as string)])),
        ),
      ),
    ];
  return entry.items().map((item) => {
    const [name = '', ...args] = wordsOf(item.text());
    const expected =
      requests.get(name) ?? item.refuse(`there is no request "${name}"; ${expectedAmong(name, [...requests.keys()])}`);
    if (expected.length !== args.length) item.refuse(`expected "${[name, ...expected].join(' ')}"`);
    return item.text();
  });
};

/** Throws a `TlaError`. */
export const simulationSettingsOf = ({ file, section }: Deployment): SimulationSettings => {
  const simulation = section.at('simulation');
  const [least, most] = sizesIn(simulation.at('nodes'), Math.max(1, file.at('nodes').items().length));
  const eventually = simulation.at('eventually');
  const exceptions = simulation.at('exceptions').entries(['abandonedRequests', 'uniqueValues']);
  return {
    least,
    most,
    asks: asksIn(simulation.at('requests'), section.at('clients')),
    tolerates: simulation.at('tolerates').choice(['none', 'minority', 'allButOne']),
    eventually: eventually.isGiven ? eventually : undefined,
    exceptions: Object.fromEntries(exceptions.map(([check, reason]) => [check, reason.text()])),
  };
};
