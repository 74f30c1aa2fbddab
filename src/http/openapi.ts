/** The OpenAPI 3.1 document of a service's version, with the routes that one credential may use. */
import { keyLengthMax } from '../replication/shared/service-operations.js';
import { type Definition, type RequestDefinition, versionsOf } from '../services/definition.js';
import { alternativesOf, type Shape } from '../services/shape.js';
import { natMax } from '../spec/nat.js';
import { type Login, mayConsume, maySend } from './access.js';
import { moveFields, pageParameters } from './event-routes.js';
import { type JsonSchema, jsonSchemaOf, objectSchema } from './json-schema.js';
import { argumentShapes, publicRequests } from './requests.js';

const problemProperties = {
  title: { type: 'string' },
  status: { type: 'integer' },
  detail: { type: 'string', description: 'What went wrong, for a person' },
  known: { type: 'string', enum: ['not executed', 'executed', 'unknown'] },
};

const problemSchema = (fields: JsonSchema, required: readonly string[]): JsonSchema => ({
  type: 'object',
  properties: { ...problemProperties, ...fields },
  required: [...Object.keys(problemProperties), ...required],
});

const problemResponse = (description: string, schema: JsonSchema): object => ({
  description,
  content: { 'application/problem+json': { schema } },
});

const otherProblems = { default: { $ref: '#/components/responses/Problem' } };

const components = {
  schemas: {
    Problem: problemSchema({ code: { type: 'string' }, details: {} }, ['code']),
    Refusal: { ...problemSchema({}, []), additionalProperties: false },
  },
  responses: {
    Problem: problemResponse('The call has no result. Only after status 504 may it have been executed.', {
      $ref: '#/components/schemas/Problem',
    }),
  },
};

const jsonContent = (schema: JsonSchema): object => ({ 'application/json': { schema } });

const refusalsOf = ({ errors }: Pick<RequestDefinition, 'errors'>): object => {
  const coded = [...(errors ?? [])].map(([code, { shape }]) => {
    const hasDetails = shape.kind !== 'struct' || Object.keys(shape.fields).length > 0;
    const fields = {
      code: { type: 'string', const: code },
      ...(hasDetails && { details: jsonSchemaOf(shape, 'output') }),
    };
    return problemSchema(fields, Object.keys(fields));
  });
  const plain = { $ref: '#/components/schemas/Refusal' };
  return {
    409: problemResponse('The service refused the request.', coded.length === 0 ? plain : { anyOf: [...coded, plain] }),
    ...otherProblems,
  };
};

const parametersOf = (fields: Readonly<Record<string, Shape>>): readonly object[] =>
  Object.entries(fields).map(([name, shape]) => {
    const schema = jsonSchemaOf(shape, 'input');
    const alternatives = alternativesOf(shape.kind === 'optional' ? shape.present : shape);
    const isJson = alternatives.some(({ kind }) => kind === 'struct' || kind === 'list');
    return {
      name,
      in: 'query',
      required: shape.kind !== 'optional',
      ...(isJson ? { content: jsonContent(schema) } : { schema }),
    };
  });

/** OpenAPI 3.1 has no keyword for the messages of a stream, so an extension has the one of 3.2. */
const streamContent = (data: JsonSchema): object => ({
  'text/event-stream': { schema: { type: 'string' }, 'x-itemSchema': data },
});

const idempotencyKey = {
  name: 'Idempotency-Key',
  in: 'header',
  description: 'Makes the write execute once. A repeat gets the first reply.',
  schema: { type: 'string', minLength: 1, maxLength: keyLengthMax },
};

type Paths = readonly (readonly [string, object])[];

/** The other operation IDs have a dot, which no request's name has. */
const pathsOfRequest = (name: string, request: RequestDefinition): Paths => {
  const args = argumentShapes(request);
  const result = objectSchema({ result: request.returns.shape }, 'output');
  const responses = { 200: { description: 'The result.', content: jsonContent(result) }, ...refusalsOf(request) };
  const parameters = parametersOf(args);
  const requestBody = { required: true, content: jsonContent(objectSchema(args, 'input')) };
  const post = { operationId: name, summary: `Send ${name}`, requestBody, responses };
  if (!request.isRead) return [[`/requests/${name}`, { post: { ...post, parameters: [idempotencyKey] } }]];
  const get = { operationId: `get.${name}`, summary: `Read ${name}`, parameters, responses };
  const results = { description: 'The result, and then each new one.', content: streamContent(result) };
  const watch = {
    operationId: `watch.${name}`,
    summary: `Watch ${name}`,
    parameters,
    responses: { ...responses, 200: results },
  };
  return [
    [`/requests/${name}`, { get, post }],
    ...(request.isTimed ? [] : [[`/watch/${name}`, { get: watch }] as const]),
  ];
};

const nat: Shape = { kind: 'int', min: 0, max: natMax };

/** Events stay as they were emitted, so the types of earlier versions still occur. */
const eventPaths = (service: Definition): Paths => {
  const types = versionsOf(service).flatMap(({ events = [] }) =>
    [...events].map(([name, { shape }]) =>
      objectSchema({ id: nat, name: { kind: 'literal', values: [name] }, value: shape }, 'output'),
    ),
  );
  if (types.length === 0) return [];
  const event = { anyOf: [...new Map(types.map((type) => [JSON.stringify(type), type])).values()] };
  const id = jsonSchemaOf(nat, 'output');
  const properties = { events: { type: 'array', items: event }, next: id, lastId: id };
  const page = { type: 'object', properties, required: Object.keys(properties) };
  const content = { ...jsonContent(page), ...streamContent(event) };
  const responses = { 200: { description: 'The events after that ID, in order.', content }, ...otherProblems };
  const parameters = [...parametersOf(pageParameters), { name: 'Last-Event-ID', in: 'header', schema: id }];
  return [
    ['/events', { get: { operationId: 'events.read', summary: 'Read or follow events', parameters, responses } }],
  ];
};

const consumerPath = (name: string): Paths[number] => {
  const content = jsonContent(objectSchema({ cursor: nat, lastId: nat, lag: nat }, 'output'));
  const responses = { 200: { description: 'The position of the consumer.', content }, ...otherProblems };
  const requestBody = { required: true, content: jsonContent(objectSchema(moveFields, 'input')) };
  const get = { operationId: `cursor.${name}`, summary: `Read the cursor of ${name}`, responses };
  const summary = `Move the cursor of ${name} forward`;
  const post = { operationId: `move.${name}`, summary, requestBody, responses: { ...responses, ...refusalsOf({}) } };
  return [`/consumers/${name}`, { get, post }];
};

export const openApiOf = (service: Definition, login: Login): object => {
  const requests = publicRequests(service).filter(([name, { isRead }]) => maySend(login, name, isRead));
  const { consumers = [] } = service;
  const paths = [
    ...requests.flatMap(([name, request]) => pathsOfRequest(name, request)),
    ...(mayConsume(login, consumers) ? eventPaths(service) : []),
    ...consumers.filter((name) => mayConsume(login, [name])).map(consumerPath),
  ];
  const hasToken = login.caller !== null;
  return {
    openapi: '3.1.1',
    info: {
      title: service.name,
      version: String(service.version),
      description:
        'A string must be well-formed Unicode, and a character above U+FFFF counts twice toward its maxLength.',
    },
    servers: [{ url: '/' }],
    security: hasToken ? [{ token: [] }] : [],
    paths: Object.fromEntries(paths),
    components: { ...components, ...(hasToken && { securitySchemes: { token: { type: 'http', scheme: 'bearer' } } }) },
  };
};
