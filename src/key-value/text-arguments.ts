/** Lets the stores' clients take strings for keys and values. */
import { fieldAt } from '../platform/field.js';

/** Bytes, or a string that stands for its UTF-8 bytes. */
export type BytesOrText = Uint8Array | string;

/** A command whose byte strings may be given as strings. */
export type WithText<C> = C extends Uint8Array
  ? BytesOrText
  : C extends object
    ? { readonly [Field in keyof C]: WithText<C[Field]> }
    : C;

/** The error message for an argument that is neither bytes nor a well-formed string. */
export const notBytesOrText = 'keys and values must be Uint8Arrays or well-formed strings';

/** Half of a surrogate pair has no UTF-8 form. Encoding would replace it, and so map different keys to one. */
export const isWellFormed = (text: string): boolean => !/\p{Cs}/u.test(text);

/** The bytes of an argument. An invalid one is returned as it is, for the client's own check to refuse. */
export const asBytes = (given: BytesOrText): Uint8Array =>
  typeof given === 'string' && isWellFormed(given) ? Buffer.from(given) : (given as Uint8Array);

type Fields = Readonly<Record<string, unknown>>;

const encoded = (command: Fields): Fields => {
  let result = command;
  for (const field in command) {
    const given = fieldAt(command, field);
    const holdsBytes =
      field === 'key' || field === 'value' || field === 'old' || (field === 'by' && command.tag === 'add');
    if (holdsBytes && typeof given === 'string') result = { ...result, [field]: asBytes(given) };
    else if (Array.isArray(given)) result = { ...result, [field]: given.map(encoded) };
  }
  return result;
};

/** `command` with its strings as bytes, in nested commands too. */
export const withBytes = <C>(command: WithText<C>): C => encoded(command as Fields) as C;
