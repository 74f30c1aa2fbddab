/** Passes each request on the etcd port to gRPC, to the JSON gateway or to the probes. */
import { codes, EtcdError } from '../api/errors.js';
import { routeOf } from '../json/routes.js';
import { JsonWire, replyError } from '../json/wire.js';
import { ServerCall } from '../transport/call.js';
import { GrpcWire, isGrpc } from '../transport/grpc.js';
import { Http2Exchange } from '../transport/http2-exchange.js';
import type { Exchange } from '../transport/wire.js';
import { serveProbe } from './probes.js';
import type { Services } from './services.js';

const notFound = new EtcdError(
  codes.notFound,
  "this port serves gRPC, etcd's JSON calls under /v3/, /health, /livez, /readyz and /version",
);
const notPost = new EtcdError(codes.unimplemented, 'ironkeel: use POST');
const notGrpc = new EtcdError(codes.invalidArgument, 'ironkeel: gRPC needs HTTP/2 and content-type application/grpc');
const fromBrowser = new EtcdError(
  codes.permissionDenied,
  'ironkeel: web pages may not use the JSON gateway; send no Origin or Sec-Fetch-Site header',
);

/**
 * Any web page can post to a port on loopback, and the browser then adds these headers. An origin that matches the
 * Host header is refused too, because a page can point its own domain at this address (DNS rebinding).
 */
const isFromBrowser = ({ headers }: Exchange): boolean => (headers.origin ?? headers['sec-fetch-site']) !== undefined;

/** Serves one request. */
export const dispatch = (services: Services, exchange: Exchange): void => {
  const { method, url, headers } = exchange;
  if (exchange instanceof Http2Exchange && isGrpc(headers['content-type'])) {
    if (method === 'POST') services.serve(url, new ServerCall(exchange, new GrpcWire(exchange)));
    else replyError(exchange, notPost, 405);
    return;
  }
  const [path = '', search] = url.split('?');
  const route = routeOf(path);
  if (route === undefined) {
    if (services.has(path)) replyError(exchange, notGrpc, 415);
    else if (!serveProbe(exchange, path, new URLSearchParams(search), services)) replyError(exchange, notFound);
  } else if (isFromBrowser(exchange)) replyError(exchange, fromBrowser);
  else if (method !== 'POST') replyError(exchange, notPost, 405);
  else services.serve(route.method, new ServerCall(exchange, new JsonWire(exchange, route)));
};
