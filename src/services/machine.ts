/** A service as a state machine over bytes, which the replication engines take. */
import { judging } from '../protocol/purity/loan.js';
import type { Evidence } from '../refinement/cluster/cluster.js';
import { showValue } from '../refinement/values/index.js';
import { E } from '../spec/prelude.js';
import type { AnyService, Request } from './api.js';
import { definitionOf, execute } from './definition.js';
import { reportFailure, reportResult } from './failures.js';
import { jsonOf, type Language, refusal } from './language.js';
import { evidenceOf } from './predicates.js';

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

export const bytesOf = (text: string): Uint8Array => encoder.encode(text);
export const textOf = (bytes: Uint8Array): string => decoder.decode(bytes);

/** `Left` says why the bytes are not a request. */
export const requestIn = (language: Language, bytes: Uint8Array): E.Either<string, Request> =>
  E.tryCatch(
    () => language.parse(textOf(bytes)),
    (error) => (error as Error).message,
  );

interface ServiceMachine<A> {
  readonly api: AnyService;
  readonly name: string;
  readonly version: number;
  readonly initial: A;
  readonly apply: (state: A, request: Uint8Array) => { readonly state: A; readonly reply: Uint8Array };
  readonly invariants: Readonly<Record<string, (state: A) => Evidence>>;
}

/** A request is a line in UTF-8, and a reply is JSON. */
export const machineOf = <A>(api: AnyService, service = definitionOf(api)): ServiceMachine<A> => {
  const invariants = Object.entries(service.invariants).map(([rule, predicate]) => [
    rule,
    (state: A) => evidenceOf(judging(state, predicate), () => ({ state: showValue(state) })),
  ]);
  return {
    api,
    name: service.name,
    version: service.version,
    initial: service.init as A,
    apply: (before, bytes) => {
      const request = requestIn(service.language, bytes);
      if (E.isLeft(request)) return { state: before, reply: bytesOf(jsonOf(refusal(request.left))) };
      const executed = execute(service, before, request.right);
      reportFailure(service.name, request.right.tag, executed);
      reportResult(request.right.tag, executed.reply);
      return { state: executed.state as A, reply: bytesOf(executed.replyJson ?? jsonOf(executed.reply)) };
    },
    invariants: Object.fromEntries(invariants),
  };
};
