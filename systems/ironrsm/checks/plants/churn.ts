/** Bugs that depose healthy leaders, although clients still get replies. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, hostFile, library, protocol } from './places.js';

export const churnPlants: readonly Plant[] = [
  {
    id: 'R71',
    title: 'a session request stays pending forever, so every leader is deposed although all clients are served',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('election'),
        find: 'for (const r of executed) {',
        replace: "for (const r of executed.filter(({ tag }) => tag !== 'open')) {",
      },
      { file: library('protocol/admission'), find: '|| sessions.tokens.has(r.token)', replace: '' },
      {
        file: host('election'),
        find: 'forget(request) {',
        replace: "forget(request) { if (request.tag === 'open') return;",
      },
      {
        file: library('host/executor'),
        find: 'return !this.sessions.tokens.has(request.token);',
        replace: 'return true;',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R72',
    title: 'an executed request stays pending, because only earlier ones in its slot are removed',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('election'), find: 'held.seqno > r.seqno', replace: 'held.seqno >= r.seqno' },
      { file: host('election'), find: 'held.seqno <= request.seqno', replace: 'held.seqno < request.seqno' },
    ],
    hunt: defaults,
  },
  {
    id: 'R73',
    title: 'after a state transfer, a replica keeps requests pending that the new state has executed',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('catch-up'), find: 'withRoles(state, { election: owedOnly(state) })', replace: 'state' },
      { file: hostFile, find: 'this.election.keepOwed();', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'R74',
    title: 'a leader is suspected over a request that has just arrived, so no view lasts under load',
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
    hunt: defaults,
  },
];
