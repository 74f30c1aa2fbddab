/** The requests that make a deployed spec a key-value store, for `client`, `bench` and the Redis gateway. */
import { requestArgumentsIn } from '../deployment/client-section.js';
import type { Entry } from '../deployment/entry.js';

const argumentsOf = {
  get: ['key'],
  put: ['key', 'value'],
  del: ['key'],
  cas: ['key', 'old', 'value'],
  create: ['key', 'value'],
  cad: ['key', 'old'],
} as const;

/** A request's name, followed by its arguments. */
export type StoreRequest = readonly [name: keyof typeof argumentsOf, ...args: string[]];

/** Why a deployment is no key-value store, in one sentence; `undefined` if it is one. */
export const storeProblem = (clients: Entry): string | undefined => {
  const requests = requestArgumentsIn(clients);
  const missing = Object.entries(argumentsOf)
    .filter(([name, args]) => requests.get(name)?.join() !== args.join())
    .map(([name, args]) => `${name}: [${args.join(', ')}]`);
  if (missing.length > 0) return `deployment.clients.requests lacks ${missing.join('; ')}`;
  return clients.at('sessions').value === 'node' ? 'deployment.clients.sessions must be "spec"' : undefined;
};
