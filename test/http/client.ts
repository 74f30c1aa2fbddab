/** A client of the HTTP port that can set any header. */
import * as http from 'node:http';
import * as https from 'node:https';
import { expect, onTestFinished } from 'vitest';

/** Options for `expect.poll`. They only end a test that hangs. */
export const patiently = { timeout: 60_000, interval: 5 };

/** `ca` is an authority to trust, and not a header. */
const send = (url: string, body: unknown, { method, ca, ...headers }) =>
  new Promise<http.IncomingMessage>((resolve, reject) => {
    const options = {
      method: method ?? (body === undefined ? 'GET' : 'POST'),
      headers: { ...(body !== undefined && { 'content-type': 'application/json' }), ...headers },
      agent: false,
      ca,
    };
    const isRaw = body === undefined || typeof body === 'string' || body instanceof Uint8Array;
    (url.startsWith('https') ? https : http)
      .request(url, options, resolve)
      .on('error', reject)
      .end(isRaw ? body : JSON.stringify(body));
  });

/** A string or bytes are sent as they are, and any other body as JSON. */
export const call = async (url: string, body?: unknown, headers = {}) => {
  const response = await send(url, body, headers);
  const text = Buffer.concat(await response.toArray()).toString();
  return { status: response.statusCode, headers: response.headers, text, body: text && JSON.parse(text) };
};

/** A stream of server-sent events, which ends with the test. */
export const openStream = async (url: string, headers = {}) => {
  const response = await send(url, undefined, { accept: 'text/event-stream', ...headers });
  onTestFinished(() => void response.destroy());
  let text = '';
  response.setEncoding('utf8').on('data', (data) => {
    text += data;
  });
  response.on('error', () => undefined);
  const messages = () => [...text.matchAll(/^data: ([^\r\n]*)\n\n/gm)].map(([, json]) => JSON.parse(json));
  return {
    response,
    status: response.statusCode,
    text: () => text,
    messages,
    ended: new Promise((resolve) => response.on('close', () => resolve(messages().at(-1)))),
    /** Waits until the last message is like `expected`. */
    reaches: (expected: object) => expect.poll(() => messages().at(-1), patiently).toMatchObject(expected),
  };
};

export const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
