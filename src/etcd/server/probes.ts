/** etcd's HTTP endpoints for probes. */
import type { RequestListener } from 'node:http';
import { EtcdError } from '../api/errors.js';
import type { Gateway } from '../gateway/gateway.js';
import type { Done } from '../gateway/replica.js';
import { alarms, type EtcdState } from '../store/state.js';
import { apiVersion } from './cluster.js';

/** Serves `/health` and `/version`. */
export const probes =
  (current: () => Gateway | EtcdError): RequestListener =>
  ({ method, url = '' }, response) => {
    const send = (status: number, body: object): void => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    };
    const [path, search] = url.split('?');
    if (path !== '/health' && path !== '/version')
      return send(404, { error: 'this port serves gRPC, /health and /version' });
    if (method !== 'GET' && method !== 'HEAD') return send(405, { error: 'use GET' });
    if (path === '/version') return send(200, apiVersion);
    const query = new URLSearchParams(search);
    const report: Done<EtcdState> = (state) => {
      if (state instanceof EtcdError) send(503, { health: 'false', reason: state.details });
      else if (state.alarm === alarms.none || query.getAll('exclude').includes('NOSPACE'))
        send(200, { health: 'true', reason: '' });
      else send(503, { health: 'false', reason: 'ALARM NOSPACE' });
    };
    const gateway = current();
    if (gateway instanceof EtcdError) report(gateway);
    else if (query.get('serializable') === 'true') gateway.replica.local(report);
    else gateway.replica.linearizable(report);
  };
