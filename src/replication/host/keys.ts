/** The keys under which a replica holds requests (README.md, "Terms"). */
import { limitNames } from '../shared/configuration.js';
import type { Request } from '../shared/messages.js';

/** The key of a request of a session: within one window no two seqnos share it. */
export const executeKey = (session: number, seqno: number, window: number): number =>
  session * window + (seqno % window);

/** The key of a request. A `close` has a string key, so that it cannot collide with an `execute`. */
export const keyOf = (request: Request, window: number): number | string => {
  if (request.tag === 'execute') return executeKey(request.session, request.seqno, window);
  if (request.tag === 'replace') return `${request.configuration}/${request.member}/${request.life}`;
  if (request.tag === 'upgrade' && request.quotaBytes !== undefined) return `q${request.quotaBytes}`;
  if (request.tag === 'upgrade' && request.command !== undefined) return `${request.command} ${request.values?.join()}`;
  if (request.tag === 'upgrade' && request.verdict !== undefined)
    return `${request.verdict} ${request.position} ${request.values?.join()}`;
  if (request.tag === 'upgrade') return `v${request.version}`;
  if (request.tag === 'tick') return 'tick';
  if (request.tag === 'change') {
    const { configuration, add, remove, limits } = request;
    const bounds = limits === null ? [] : limitNames.map((name) => limits[name]);
    return [configuration, add?.address ?? '', remove ?? '', bounds.join()].join('/');
  }
  return request.tag === 'open' ? `${request.client}#${request.token}` : `${request.session}`;
};
