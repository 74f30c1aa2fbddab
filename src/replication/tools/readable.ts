/** Decodes the requests and replies of the built-in applications in a judge's evidence, which has only their bytes. */
import { showValue } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';
import { decodeCount } from '../shared/applications/counter.js';
import { operationCodec, operationReplyCodec } from '../shared/applications/kv-commands.js';
import { operationsIn } from '../spec.js';

type Decode = (bytes: Uint8Array) => E.Either<unknown, unknown>;

const asText: Decode = (bytes) => {
  const text = Buffer.from(bytes).toString();
  return /^[^\p{C}\ufffd]*$/u.test(text) ? E.right(text) : E.left('binary');
};

const decoders: Readonly<Record<string, Readonly<Record<'request' | 'reply', Decode>>>> = {
  kv: { request: operationCodec.decode, reply: operationReplyCodec.decode },
  counter: { request: asText, reply: decodeCount },
};

/** The bytes of a client's message, as `showValue` writes them if it does not cut them. */
const encodedValue = /(tag: "(request|read|reply|answer)"[^{}]*?: )0x([0-9a-f]+)\b(?!\.)/g;

/** A function that rewrites evidence. Bytes that do not decode stay as they are. */
export const readableFor =
  (application: string | undefined) =>
  (evidence: string): string =>
    application === undefined
      ? evidence
      : evidence.replace(encodedValue, (whole, start: string, tag: string, hex: string) => {
          const decode = decoders[application]?.[tag === 'request' || tag === 'read' ? 'request' : 'reply'] ?? asText;
          const parts = operationsIn(Buffer.from(hex, 'hex')).map((bytes) => decode(bytes));
          if (parts.length === 0 || !parts.every(E.isRight)) return whole;
          return start + parts.map(({ right }) => showValue(right)).join(', ');
        });
