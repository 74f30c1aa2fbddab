/** Prints one of the gateway's own protobuf responses as JSON, chunk by chunk, so that neither is ever held whole. */
import protobuf, { type Reader } from 'protobufjs/minimal.js';
import { asBuffer, decimalOf, type Field, type Shape } from '../api/protobuf.js';

/** A message that has been opened. */
interface Level {
  readonly fields: readonly Field[];
  /** Its end, counted from the start of the response. */
  readonly end: number;
  last: Field | undefined;
}

const closeList = ({ last }: Level): string => (last?.kind.shape.type === 'list' ? ']' : '');

/** The items of a list must follow each other, and chunks must end where a `Part` may. */
export class Printer {
  readonly #levels: Level[];
  #offset = 0;

  /** `length` is that of the whole response, which is never empty. */
  constructor(fields: readonly Field[], length: number) {
    this.#levels = [{ fields, end: length, last: undefined }];
  }

  /** The text for the next chunk. */
  print(chunk: Uint8Array): string {
    const reader = protobuf.Reader.create(asBuffer(chunk));
    let text = this.#offset === 0 && chunk.length > 0 ? '{' : '';
    while (reader.pos < chunk.length) {
      const level = this.#levels.at(-1) as Level;
      const number = reader.uint32() >>> 3;
      const field = level.fields.find((each) => each.number === number) as Field;
      const { shape } = field.kind;
      if (field === level.last) text += ',';
      else
        text += `${closeList(level)}${level.last ? ',' : ''}"${field.protoName}":${shape.type === 'list' ? '[' : ''}`;
      level.last = field;
      text += this.#value(shape, reader);
      while (this.#levels.at(-1)?.end === this.#offset + reader.pos)
        text += `${closeList(this.#levels.pop() as Level)}}`;
    }
    this.#offset += chunk.length;
    return text;
  }

  #value(shape: Shape, reader: Reader): string {
    switch (shape.type) {
      case 'int64':
      case 'uint64':
        return `"${decimalOf(reader[shape.type]())}"`;
      case 'bool':
        return String(reader.bool());
      case 'text':
        return JSON.stringify(reader.string());
      case 'bytes':
      case 'key':
        return `"${asBuffer(reader.bytes()).toString('base64')}"`;
      case 'enum': {
        const value = reader.int32();
        return JSON.stringify(shape.names[value] ?? value);
      }
      case 'list':
        return this.#value(shape.item, reader);
      case 'message':
        this.#levels.push({
          fields: shape.fields(),
          end: reader.uint32() + reader.pos + this.#offset,
          last: undefined,
        });
        return '{';
    }
  }
}
