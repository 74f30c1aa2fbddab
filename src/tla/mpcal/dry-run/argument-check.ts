/**
 * Finds arguments without a declared type that the spec cannot use as strings. Once a request has reached another
 * process or node it cannot be taken back, so it is first run on a model of a new cluster. The verdict depends only on
 * the deployment and the request, so a replay of the write-ahead log reaches the same one.
 */
import type { EndPoint } from '../../../spec/endpoint.js';
import { requestArgumentsIn } from '../deployment/client-section.js';
import type { ClusterLayout } from '../deployment/cluster-layout.js';
import { storeProblem } from '../key-value/requests.js';
import type { NodeProtocol } from '../protocol/protocol.js';
import type { NodeConstants } from '../protocol/state.js';
import type { ArgumentCheck } from '../shared/rejection.js';
import { DataError } from '../values/data.js';
import { runFrom, type Snapshot } from './cluster.js';
import { typeErrorTest } from './type-errors.js';

/** Verdicts that are remembered. */
const shapesMax = 4096;

/** Stands for the value of an argument that has a declared type. */
const typedSample = '1';

/** The result of `run`, or the spec's error that ended it. */
const attempted = (run: () => Snapshot): Snapshot | DataError => {
  try {
    return run();
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof DataError ? error.cause : error;
    if (cause instanceof DataError) return cause;
    throw error;
  }
};

/** The check for a cluster. `protocol` must not have one itself. */
export const argumentCheckOf = (
  layout: ClusterLayout,
  constants: NodeConstants,
  protocol: NodeProtocol,
): ArgumentCheck => {
  const { section, lowered, uses } = layout.deployment;
  const clients = section.at('clients');
  // Keys and values are strings by definition.
  if (storeProblem(clients) === undefined) return () => undefined;
  const requests = requestArgumentsIn(clients);
  const untyped = new Map(
    Array.from(requests, ([name, args]) => {
      const types = clients.at('requests').at(name).at('types');
      return [name, args.filter((arg) => !types.at(arg).isGiven)];
    }),
  );
  const sampleOf = (name: string, arg: string): string => (untyped.get(name)?.includes(arg) ? `<${arg}>` : typedSample);
  const readers = uses.flatMap((use) => (use.resource === 'input' ? layout.processesOf(use) : []));
  const inputs = constants.nodes.filter((_, i) => readers.some(({ node }) => node === i + 1));
  const targets: readonly EndPoint[] = clients.at('sessions').value === 'node' ? inputs.slice(0, 1) : inputs;
  const isTypeError = typeErrorTest(lowered);
  const nodes = new Map(constants.nodes.map((me) => [me, protocol.init(constants, me)]));
  let start: Snapshot | DataError | undefined;

  /** The request runs twice. In between, the other requests may create what it refers to. */
  const dryRun = (name: string, given: ReadonlyMap<string, string>): string | undefined => {
    start ??= attempted(() => runFrom(protocol, { nodes, packets: [], nowMs: 1 }));
    if (start instanceof DataError) return undefined;
    let state = start;
    for (const [i, next] of [name, ...[...requests.keys()].filter((other) => other !== name), name].entries()) {
      const args = requests.get(next)?.map((arg) => given.get(arg) ?? sampleOf(next, arg)) ?? [];
      const request = { tag: 'request', session: 0, seqno: i + 1, name: next, args } as const;
      const after = attempted(() => runFrom(protocol, state, targets, request));
      if (!(after instanceof DataError)) state = after;
      else if (next === name) {
        // Any other error is a bug in the spec, and stops the node if it really happens.
        const wrong = untyped.get(name)?.find((arg) => isTypeError(after, given.get(arg) as string));
        if (wrong !== undefined)
          return `the argument ${wrong} is a string, since the deployment declares no type for it: ${after.message}`;
      }
    }
    return undefined;
  };

  // A spec treats all words that it does not mention alike, so one run with a sample stands for them.
  const configured = JSON.stringify([section.at('constants').value, clients.value]).match(/[\w-]+/g) ?? [];
  const mentioned = new Set([...lowered.spec.atoms.texts, ...configured]);
  const isSuspect = new Map<string, boolean>();
  return ({ name, args }) => {
    const names = requests.get(name);
    if (names?.length !== args.length || untyped.get(name)?.length === 0) return undefined;
    const given = names.map((arg, i) => [arg, args[i] as string] as const);
    const shape = given.map(([arg, word]) => [arg, mentioned.has(word) ? word : sampleOf(name, arg)] as const);
    const key = JSON.stringify([name, shape]);
    if (isSuspect.size > shapesMax) isSuspect.clear();
    if (!isSuspect.has(key)) isSuspect.set(key, dryRun(name, new Map(shape)) !== undefined);
    return isSuspect.get(key) ? dryRun(name, new Map(given)) : undefined;
  };
};
