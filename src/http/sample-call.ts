/** A call that a user can paste into a shell, to try a service's HTTP port. */
import { shellWord } from '../platform/text/quote.js';
import type { Definition } from '../services/definition.js';
import { jsonOf } from '../services/language.js';
import type { Shape } from '../services/shape.js';
import { textOfReply } from './json-values.js';
import { argumentShapes, publicRequests } from './requests.js';

const sampleOf = (shape: Shape): unknown => {
  switch (shape.kind) {
    case 'literal':
      return shape.values[0];
    case 'int':
      return Math.min(shape.max, Math.max(shape.min, 1));
    case 'bigint':
      return BigInt(shape.min) <= 1n && BigInt(shape.max) >= 1n ? '1' : shape.min;
    case 'float':
      return 1.5;
    case 'text':
      return 'a'.slice(0, shape.lengthMax);
    case 'bytes':
      return new Uint8Array();
    case 'endPoint':
      return '127.0.0.1:7001';
    case 'list':
      return shape.lengthMax === 0 ? [] : [sampleOf(shape.item)];
    case 'struct':
      return Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, sampleOf(field)]));
    case 'union':
      return sampleOf(shape.members[0] as Shape);
    case 'optional':
      return undefined;
  }
};

/** What follows the port's URL in a `curl` command that sends the service's first request. */
export const sampleCallOf = (service: Definition, needsToken: boolean): string => {
  const authorization = needsToken ? ' -H "Authorization: Bearer $TOKEN"' : '';
  const [[name, request] = []] = publicRequests(service);
  if (request === undefined) return `/openapi.json${authorization}`;
  const args = request.examples[0] ?? sampleOf({ kind: 'struct', fields: argumentShapes(request) });
  return `/requests/${name}${authorization} --json ${shellWord(textOfReply(jsonOf(args)))}`;
};
