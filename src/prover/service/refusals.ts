/** What `isRefusal` and `checkedRefusal` do with the value that a request returns, on symbolic values. */
import type { RequestDefinition } from '../../services/definition.js';
import { errorLengthMax, isFailure, refusal } from '../../services/language.js';
import { shapesIn } from '../../services/shape.js';
import { same } from '../interpreter/operators.js';
import * as P from '../interpreter/paths.js';
import { isText, skeletonOf } from '../interpreter/strings.js';
import * as V from '../interpreter/values.js';
import * as T from '../logic/terms.js';
import { fits, isAmbiguous, normalized } from './shapes.js';

/** A refusal's text as the client gets it: cut off, and well-formed. */
const sentText = T.declare('Int', {
  fact: (text) => T.implies(isText(T.arg(text, 0), errorLengthMax), T.eq(text, T.arg(text, 0))),
  value: (world, [code = 0n]) => world.codeOf(refusal(String(world.decode(code))).error),
});

const fieldOf = ({ fields }: V.Obj, name: string): V.Value => V.force(fields.get(name));

/** `value`, if it is a refusal. */
export const asRefusal = (value: V.Value): V.Obj | undefined => {
  if (!(value instanceof V.Obj) || V.typeOf(fieldOf(value, 'error')) !== 'string') return undefined;
  const { fields } = value;
  const isCoded = fields.size === (fields.has('details') ? 3 : 2) && V.typeOf(fieldOf(value, 'code')) === 'string';
  return fields.size === 1 || isCoded ? value : undefined;
};

const codedFields = ({ errors }: RequestDefinition, given: V.Obj): readonly (readonly [string, V.Value])[] => {
  const [code, { shape }] =
    [...(errors ?? [])].find(([name]) => P.branch(same(fieldOf(given, 'code'), name))) ??
    P.fail('it refuses with a code that its "errors" do not declare');
  if (shapesIn(shape).some(isAmbiguous))
    P.refuse(`the details of "${code}" have a union of several structs or lists, which is not supported`);
  const stated = fieldOf(given, 'details');
  const details = normalized(shape, stated === undefined ? new V.Obj([]) : stated);
  P.demand('valid', fits(shape, details), `the details of "${code}" do not fit "errors"`);
  const hasDetails = shape.kind !== 'struct' || Object.keys(shape.fields).length > 0;
  return Object.entries(hasDetails ? { code, details } : { code });
};

/** The reply that the client gets for the refusal `given`. */
export const replyTo = (request: RequestDefinition, given: V.Obj): V.Obj => {
  const error = fieldOf(given, 'error');
  if (isFailure({ error: skeletonOf(V.termOf(error)) })) P.fail('it refuses with the text of an internal error');
  const text = typeof error === 'string' ? refusal(error).error : V.string(T.app(sentText, [V.termOf(error)]));
  return V.fixed(new V.Obj([['error', text], ...(given.fields.has('code') ? codedFields(request, given) : [])]));
};
