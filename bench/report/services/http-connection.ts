/** A minimal HTTP/1.1 client. The load shares the cores with the servers, so it must be as cheap as it can be. */
import { once } from 'node:events';
import { connect } from 'node:net';

/** A connection with at most one call in flight. */
export interface HttpConnection {
  /** Resolves with the body of the response. Rejects unless its status is 200. Both bodies must be ASCII. */
  post(path: string, body: string): Promise<string>;
  close(): void;
}

/** Connects to a port on loopback. */
export const openHttp = async (port: number): Promise<HttpConnection> => {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1');
  await once(socket, 'connect');
  let call: PromiseWithResolvers<string> | undefined;
  let received = '';
  socket.on('error', (error) => call?.reject(error));
  socket.on('close', () => call?.reject(new Error('the node closed an HTTP connection')));
  socket.on('data', (text: string) => {
    received += text;
    const bodyAt = received.indexOf('\r\n\r\n') + 4;
    if (bodyAt < 4 || received.length < bodyAt + Number(/^content-length: (\d+)/im.exec(received)?.[1] ?? 0)) return;
    if (received.startsWith('HTTP/1.1 200')) call?.resolve(received.slice(bodyAt));
    else call?.reject(new Error(`an HTTP call failed:\n${received}`));
    received = '';
  });
  const headers = `Host: 127.0.0.1:${port}\r\nContent-Type: application/json`;
  return {
    post: (path, body) => {
      if (socket.destroyed) return Promise.reject(new Error('the HTTP connection is closed'));
      call = Promise.withResolvers();
      socket.write(`POST ${path} HTTP/1.1\r\n${headers}\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      return call.promise;
    },
    close: () => void socket.destroy(),
  };
};
