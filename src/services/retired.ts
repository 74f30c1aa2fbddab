/**
 * Clients write a call in the form of the oldest version that fits it. The replicated state therefore keeps the
 * signatures of earlier versions as data, so that such calls stay readable after the code of those versions is deleted.
 */
import { S } from '../network/codec/fields.js';
import type { Schema } from '../network/codec/schema.js';
import { type Definition, type RequestDefinition, versionsOf } from './definition.js';
import { fromJson, Language, refusal } from './language.js';
import { type FieldType, type Shape, typeOf } from './shape.js';

type Shapes = readonly (readonly [string, Shape])[];

/**
 * Replicas store and compare this form, so it must not change within a protocol version. The optional parts are absent
 * unless the service declares them.
 */
type Signatures = readonly [version: number, requests: readonly RequestSignature[], events?: Shapes];

type RequestSignature = readonly [tag: string, args: Shapes, returns: Shape, errors?: Shapes, isInternal?: boolean];

/** The inverse of `typeOf(schema).shape`. */
export const schemaOf = (shape: Shape): Schema<unknown> => {
  switch (shape.kind) {
    case 'literal':
      return (words) => words.literal(...(shape.values as [string]));
    case 'int':
      return S.int(shape.min, shape.max);
    case 'bigint':
      return S.bigint(BigInt(shape.min), BigInt(shape.max));
    case 'text':
    case 'bytes':
      return S[shape.kind](shape.lengthMax);
    case 'endPoint':
    case 'float':
      return S[shape.kind];
    case 'optional':
      return S.optional(
        schemaOf(shape.present),
        'fallback' in shape ? fromJson(JSON.stringify(shape.fallback)) : undefined,
      );
    case 'list':
      return S.list(schemaOf(shape.item), shape.lengthMax);
    case 'struct':
      return S.struct(Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, schemaOf(field)])));
    case 'union':
      return S.union(...(shape.members.map(schemaOf) as [Schema<unknown>]));
  }
};

const typesOf = (shapes: Shapes): ReadonlyMap<string, FieldType> =>
  new Map(shapes.map(([name, shape]) => [name, typeOf(schemaOf(shape))]));

const shapesOf = (types: ReadonlyMap<string, FieldType> | undefined): Shapes =>
  Array.from(types ?? [], ([name, { shape }]) => [name, shape]);

const withoutCode = (name: string, [version, signatures, events]: Signatures): Definition => {
  const requests = new Map(
    signatures.map(([tag, args, returns, errors = [], isInternal]): [string, RequestDefinition] => [
      tag,
      {
        args: typesOf(args),
        returns: typeOf(schemaOf(returns)),
        ...(errors.length > 0 && { errors: typesOf(errors) }),
        ...(isInternal && { isInternal }),
        isRead: false,
        isTimed: false,
        aborts: [],
        examples: [],
        apply: () => refusal(`version ${version} of ${name} is retired`),
      },
    ]),
  );
  return {
    name,
    version,
    init: null,
    requests,
    ...(events && { events: typesOf(events) }),
    invariants: {},
    declaredInvariants: [],
    linearizable: true,
    language: new Language(name, requests),
  };
};

const requestSignature = (
  tag: string,
  { args, returns, errors, isInternal = false }: RequestDefinition,
): RequestSignature =>
  errors === undefined && !isInternal
    ? [tag, shapesOf(args), returns.shape]
    : [tag, shapesOf(args), returns.shape, shapesOf(errors), isInternal];

/** The signatures of these versions, as text. */
export const signaturesOf = (versions: readonly Definition[]): string =>
  JSON.stringify(
    versions.map(({ version, requests, events }): Signatures => {
      const own = Array.from(requests, ([tag, request]) => requestSignature(tag, request));
      return events === undefined ? [version, own] : [version, own, shapesOf(events)];
    }),
  );

/** The signatures of the versions before `service`; `undefined` if it is the first. */
export const earlierSignatures = ({ previous }: Definition): string | undefined =>
  previous && signaturesOf(versionsOf(previous));

const known = new WeakMap<Definition, readonly [earlier: string, Definition]>();

/** `service`, preceded by the versions in `earlier` that it lacks. Those can read requests, but execute none. */
export const withRetired = (service: Definition, earlier: string | undefined): Definition => {
  if (earlier === undefined) return service;
  const cached = known.get(service);
  if (cached?.[0] === earlier) return cached[1];
  const own = versionsOf(service);
  const retired = (JSON.parse(earlier) as readonly Signatures[])
    .filter(([version]) => own.every((one) => one.version !== version))
    .map((signatures) => withoutCode(service.name, signatures));
  const all = [...retired, ...own].sort((a, b) => a.version - b.version);
  const result = retired.length === 0 ? service : all.reduce((previous, next) => ({ ...next, previous }));
  known.set(service, [earlier, result]);
  return result;
};

/** `service` for a client of a cluster founded at `firstVersion`. If it lacks that one, calls name their version. */
export const foundedAt = (service: Definition, firstVersion: number): Definition =>
  firstVersion < versionsOf(service)[0].version ? withRetired(service, JSON.stringify([[firstVersion, []]])) : service;
