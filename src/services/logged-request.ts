/**
 * A request as clients send it and as a replicated log stores it, across the versions of a service.
 *
 * A line such as `pay ann bob 7` always belongs to the oldest version, as in releases that had no others. Later
 * versions write `pay@2 {"from":"ann",...}`. Until version 2 is active, every replica refuses that as an unknown
 * request, in the same words whether or not it has the new code.
 */

import { wordsOf } from '../client/request-words.js';
import { equalValues } from '../refinement/values/index.js';
import { E } from '../spec/prelude.js';
import { isRefusal, type Request } from './api.js';
import { type Definition, versionsOf } from './definition.js';
import { fromJson, jsonOf, unknownRequestPrefix } from './language.js';
import { textOf } from './machine.js';
import type { Shape } from './shape.js';

const namedForm = /^([\w-]+)@(\d+) /;

/** The first argument of `request` that this version lacks. */
const unknownArgumentIn = ({ requests }: Definition, request: Request): string | undefined => {
  const args = requests.get(request.tag)?.args;
  return Object.keys(request).find((name) => name !== 'tag' && request[name] !== undefined && !args?.has(name));
};

/** Dropping an argument would change the meaning of the call, as would a default in the place of a renamed one. */
const matchedByName = (service: Definition, request: Request): Request => {
  const { name, version, language } = service;
  const { tag } = request;
  const args = language.argumentsOf(request);
  const unknown = unknownArgumentIn(service, request);
  if (unknown === undefined) return { tag, ...args };
  throw new RangeError(`${tag} has no argument "${unknown}" in version ${version} of ${name}: update the client`);
};

/** The version of the client that wrote `line`, among those up to `service`. */
const writerOf = (service: Definition, line: string): Definition => {
  const named = Number(namedForm.exec(line)?.[2]);
  let writer = service;
  while (writer.version !== named && writer.previous !== undefined) writer = writer.previous;
  return writer;
};

/** The request in `line`, for the active version `service`. Throws a `RangeError` if that cannot execute it. */
export const loggedRequest = (service: Definition, line: string): Request => {
  if (service.previous === undefined) return service.language.parse(line);
  const writer = writerOf(service, line);
  if (writer.previous === undefined) return matchedByName(service, writer.language.parse(line));
  return matchedByName(service, matchedByName(writer, namedRequest(line)));
};

/** The request in `line` without defaults, which is the same under every version that understands it. */
export const writtenRequest = (service: Definition, line: string): Request => {
  const writer = writerOf(service, line);
  return writer.previous === undefined ? writer.language.asWritten(line) : namedRequest(line);
};

const namedRequest = (line: string): Request => {
  const [head = '', tag = ''] = namedForm.exec(line) ?? [];
  const args = fromJson(line.slice(head.length));
  if (typeof args !== 'object' || args === null) throw new RangeError(`the arguments of ${tag} must be a JSON object`);
  return { ...args, tag };
};

/** The request that `loggedRequest` finds in `line`, if it finds one. */
export const requestNameIn = (line: string): string => namedForm.exec(line)?.[1] ?? wordsOf(line)[0] ?? '';

/** Encodes a request in the form of exactly this version. */
export const lineUnder = ({ previous, version, language }: Definition, request: Request): string => {
  if (previous === undefined) return language.lineOf(request);
  const { tag, ...args } = request;
  return `${tag}@${version} ${jsonOf(args)}`;
};

/** An earlier version that has a request with the same result. */
interface Candidate {
  readonly older: Definition;
  /** Whether the arguments are the same too, so that every valid call fits it. */
  readonly isSame: boolean;
}

/** By request name, oldest first. */
const candidates = new WeakMap<Definition, Map<string, readonly Candidate[]>>();

/** As text, because the order of arguments and fields counts. */
const argumentTypesOf = ({ requests }: Definition, tag: string): string =>
  JSON.stringify(Array.from(requests.get(tag)?.args ?? [], ([name, { shape }]) => [name, shape]));

const candidatesOf = (service: Definition, tag: string): readonly Candidate[] => {
  const resultOf = ({ requests }: Definition): Shape | undefined => requests.get(tag)?.returns.shape;
  return versionsOf(service)
    .filter((older) => older !== service && equalValues(resultOf(older), resultOf(service)))
    .map((older) => ({ older, isSame: argumentTypesOf(older, tag) === argumentTypesOf(service, tag) }));
};

/**
 * Encodes a request for a client of `service`. It uses the oldest version with the same arguments and result, so that
 * the call also works before the cluster has switched. Throws a `RangeError` if the request is invalid.
 */
export const loggedLine = (service: Definition, request: Request): string => {
  if (service.previous === undefined) return lineUnder(service, request);
  const meant = matchedByName(service, request);
  const fits = ({ older, isSame }: Candidate): boolean => {
    if (isSame) return true;
    // An argument that the older version lacks would take the active version's default, which may differ from ours.
    if (unknownArgumentIn(older, request) !== undefined) return false;
    const read = E.tryCatch(() => loggedRequest(service, lineUnder(older, request)), String);
    return E.isRight(read) && equalValues(read.right, meant);
  };
  const earlier = candidates
    .getOrInsertComputed(service, () => new Map())
    .getOrInsertComputed(request.tag, (tag) => candidatesOf(service, tag));
  return lineUnder(earlier.find(fits)?.older ?? service, request);
};

/** `value` without the fields that `shape` lacks. */
const narrowed = (shape: Shape, value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (shape.kind === 'optional') return narrowed(shape.present, value);
  if (shape.kind === 'union') {
    const [only, ...others] = shape.members.filter(({ kind }) => ['struct', 'list', 'union'].includes(kind));
    // Among several alternatives, a value without its new fields could pass for another alternative.
    return only === undefined || others.length > 0 ? value : narrowed(only, value);
  }
  if (Array.isArray(value)) return shape.kind === 'list' ? value.map((item) => narrowed(shape.item, item)) : value;
  if (shape.kind !== 'struct') return value;
  const known = Object.entries(shape.fields).filter(([name]) => Object.hasOwn(value, name));
  return Object.fromEntries(known.map(([name, field]) => [name, narrowed(field, Reflect.get(value, name))]));
};

/** The reply to the request `tag` in `line`, without the fields that its client's version does not know. */
export const replyToWriter = (service: Definition, line: string, tag: string, reply: unknown): unknown => {
  const writer = service.previous === undefined ? service : writerOf(service, line);
  const shape = writer.requests.get(tag)?.returns.shape;
  return writer === service || shape === undefined || isRefusal(reply) ? reply : narrowed(shape, reply);
};

/** Rewords the refusal of `line` by a cluster that has not switched to the request's version. */
export const explainedRefusal = ({ name }: Definition, line: string, error: string): string => {
  const [, tag, version] = namedForm.exec(line) ?? [];
  return tag !== undefined && error.startsWith(unknownRequestPrefix(name, `${tag}@${version}`))
    ? `this call of ${tag} needs version ${version} of ${name}, which is not active yet: finish the rollout first`
    : error;
};

const sentByClient = (service: Definition, request: Request): Request => {
  if (service.requests.get(request.tag)?.isInternal !== true) return request;
  throw new RangeError(`${request.tag} is internal: only a timer of ${service.name} can send it`);
};

/** `Left` says why the operation is not a request that a client may send. */
export const requestOf = (service: Definition, operation: Uint8Array): E.Either<string, Request> =>
  E.tryCatch(
    () => sentByClient(service, loggedRequest(service, textOf(operation))),
    (error) => (error as Error).message,
  );
