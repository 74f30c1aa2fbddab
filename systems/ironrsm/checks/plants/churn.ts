/** Bugs that depose leaders who do nothing wrong. Clients are answered all the same. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { host, hostFile, live, protocol, quick } from './places.js';

/** In the order of their numbers. */
export const churnPlants: readonly Plant[] = [
  {
    id: 'R71',
    title:
      'who asked for a session is owed one for ever: leaders are deposed one after the other, while all clients are answered',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('election'),
        find: 'for (const r of executed) {',
        replace: "for (const r of executed.filter(({ tag }) => tag !== 'open')) {",
      },
      { file: protocol('election'), find: '|| sessions.tokens.has(r.token)', replace: '' },
      {
        file: host('election'),
        find: 'forget(request) {',
        replace: "forget(request) { if (request.tag === 'open') return;",
      },
      { file: host('executor'), find: 'return !this.sessions.tokens.has(request.token);', replace: 'return true;' },
    ],
    hunt: live,
  },
  {
    id: 'R72',
    title: 'a request is still held when it was executed: only earlier ones of its place are forgotten',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('election'), find: 'held.seqno > r.seqno', replace: 'held.seqno >= r.seqno' },
      { file: host('election'), find: 'held.seqno <= request.seqno', replace: 'held.seqno < request.seqno' },
    ],
    hunt: quick,
  },
  {
    id: 'R73',
    title: 'a replica that takes over a state goes on holding the requests that are executed in it',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('transfer'), find: 'withRoles(state, { election: owedOnly(state) })', replace: 'state' },
      { file: hostFile, find: 'this.election.keepOwed();', replace: '' },
    ],
    hunt: quick,
  },
  {
    id: 'R74',
    title: 'a leader is suspected for a request that has just come: under load no view lasts',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('election'),
        find: 'if (e.waiting.size === 0)',
        replace: 'if (e.waiting.size + e.fresh.size === 0)',
      },
      {
        file: host('election'),
        find: 'if (this.waiting.size === 0) {',
        replace: 'if (this.waiting.size + this.fresh.size === 0) {',
      },
    ],
    hunt: quick,
  },
];
