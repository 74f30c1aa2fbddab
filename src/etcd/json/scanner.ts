/** Finds the end of a JSON request in a body that is still arriving, and bounds it before it is parsed. */
import { codes, EtcdError, overLimit } from '../api/errors.js';

/** Leaves room for the largest request in base64. */
const bytesMax = 3 * 2 ** 20;

/** Each of a transaction's 128 levels takes two objects and an array. */
const depthMax = 400;

/** A parsed value takes far more memory than its text. The largest transaction has fewer. */
const valuesMax = 100_000;

/** `JSON.parse` may round an integer with more digits. */
const exactDigitsMax = 15;

/** Such an integer is parsed as a string that starts with this noncharacter. */
export const integerMark = '\uffff';

/** The error for a request that cannot be understood. */
export const invalid = (text: string): EtcdError => new EtcdError(codes.invalidArgument, text);

const [quote, backslash, comma, openObject, closeObject, openArray, closeArray] = Buffer.from('"\\,{}[]');

const isInNumber = new Uint8Array(256);
for (const byte of Buffer.from('0123456789+-.eE')) isInNumber[byte] = 1;

/** The position of the first byte from `from` on that is not white space. */
export const skipSpace = (input: Buffer, from = 0): number => {
  let at = from;
  while (input[at] === 32 || input[at] === 10 || input[at] === 13 || input[at] === 9) at++;
  return at;
};

/** Reads one object. Its methods throw an `EtcdError`. */
export class Scanner {
  readonly #longNumbers: (readonly [start: number, end: number])[] = [];
  #at = 0;
  #depth = 0;
  #values = 0;
  #numberLength = 0;
  #isInString = false;

  /** The length of the object at the start of `input`, or 0 while it is incomplete. It scans each byte once. */
  lengthOf(input: Buffer): number {
    if (input[0] !== openObject) throw invalid('ironkeel: a request must be a JSON object');
    for (const end = Math.min(input.length, bytesMax); this.#at < end; this.#at++) {
      const byte = input[this.#at] as number;
      if (!this.#isInString) this.#scan(byte);
      else if (byte === backslash) this.#at++;
      else if (byte === quote) this.#isInString = false;
      if (this.#depth === 0) return this.#at + 1;
    }
    if (input.length > bytesMax) throw overLimit(`a JSON request may have at most ${bytesMax / 2 ** 20} MiB`);
    return 0;
  }

  /** Parses the object that has been scanned. */
  parse(input: Buffer): unknown {
    let [text, from] = ['', 0];
    for (const [start, end] of this.#longNumbers) {
      const number = input.toString('latin1', start, end);
      // Quotes must not turn a malformed number, or one in the place of a name, into valid JSON.
      const isValue = [comma, closeObject, closeArray].includes(input[skipSpace(input, end)]);
      if (!isValue || !/^-?[1-9]\d*$/.test(number)) continue;
      text += `${input.toString('utf8', from, start)}"${integerMark}${number}"`;
      from = end;
    }
    try {
      return JSON.parse(text + input.toString('utf8', from));
    } catch (error) {
      throw invalid(`ironkeel: malformed JSON: ${(error as SyntaxError).message}`);
    }
  }

  #scan(byte: number): void {
    if (isInNumber[byte]) {
      this.#numberLength++;
      return;
    }
    if (this.#numberLength > exactDigitsMax) this.#longNumbers.push([this.#at - this.#numberLength, this.#at]);
    this.#numberLength = 0;
    const opens = byte === openObject || byte === openArray;
    if (byte === quote) this.#isInString = true;
    else if (byte === closeObject || byte === closeArray) this.#depth--;
    else if (opens && ++this.#depth > depthMax) throw invalid(`ironkeel: JSON may nest at most ${depthMax} levels`);
    else if ((opens || byte === comma) && ++this.#values > valuesMax)
      throw invalid(`ironkeel: a JSON request may have at most ${valuesMax} values`);
  }
}
