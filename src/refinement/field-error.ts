/** Turns io-ts errors, which spell out the whole expected type, into one short sentence. */
import type * as t from 'io-ts';

const shownMax = 40;

const pathOf = ({ context }: t.ValidationError): string =>
  context
    // The members of unions and intersections appear as numbered keys, which are no part of the path in the file.
    .filter((_, i) => i > 0 && !/^(Union|Intersection)Type$/.test(tagOf(context[i - 1]?.type)))
    .map(({ key }) => key)
    .join('.');

const tagOf = (type: unknown): string => String((type as { readonly _tag?: string } | undefined)?._tag);

/** Names the first field that is missing or invalid, as in `the field "run.faults" is missing`. */
export const fieldError = ([error]: t.Errors): string => {
  if (error === undefined) return 'its content is invalid';
  const field = `the field "${pathOf(error)}"`;
  if (error.value === undefined) return `${field} is missing`;
  const text = JSON.stringify(error.value);
  return `${field} has the invalid value ${text.length > shownMax ? `${text.slice(0, shownMax)}...` : text}`;
};
