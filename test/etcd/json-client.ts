/** A client of the JSON gateway, which leaves responses as the server wrote them. */
import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import type { Reply } from './client.js';

/** A response, with its HTTP status. */
export type JsonReply = Reply & { readonly status: number | undefined };

/** Starts a request, which ends with the test at the latest. */
export const begin = (port: number, path: string, headers: OutgoingHttpHeaders = {}): ClientRequest => {
  const started = request({ host: '127.0.0.1', port, method: 'POST', path: `/v3/${path}`, headers });
  onTestFinished(() => void started.destroy());
  return started.on('error', () => undefined);
};

/** The only response to a request. */
export const replyTo = async (started: ClientRequest): Promise<JsonReply> => {
  const [response] = (await once(started, 'response')) as [IncomingMessage];
  return { ...((await json(response)) as Reply), status: response.statusCode };
};

/** Makes a call. A string is sent as it is. */
export const post = (
  port: number,
  path: string,
  body: object | string = {},
  headers: OutgoingHttpHeaders = {},
): Promise<JsonReply> =>
  replyTo(begin(port, path, headers).end(typeof body === 'string' ? body : JSON.stringify(body)));

/** Opens a stream. The array grows with each line: by its result, or by the whole line if that is an error. */
export const follow = (port: number, path: string, ...requests: readonly object[]): readonly Reply[] => {
  const lines: Reply[] = [];
  begin(port, path)
    .end(requests.map((each) => JSON.stringify(each)).join('\n'))
    .on('response', (input) =>
      createInterface({ input })
        .on('error', () => undefined)
        .on('line', (line) => lines.push(JSON.parse(line).result ?? JSON.parse(line))),
    );
  return lines;
};
