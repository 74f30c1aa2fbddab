/** The bounded models of `ironkeel explore`: scripts of calls on one register, for two or three libraries. */
import { type ExplorationEntry, entry } from '../../../src/index.js';
import type { Scripts } from './model.js';

const explored = (name: string, implementation: 'paxos' | 'chain', scripts: readonly Scripts[]): ExplorationEntry =>
  entry({
    size: { what: 'servers', min: 1, max: 5, default: 3 },
    bound: { what: 'calls', min: 2, max: 4, default: 2 },
    ...(implementation === 'chain' && { operations: { what: 'reconfigurations', min: 0, max: 2, default: 1 } }),
    make: async (servers, calls, reconfigurations) =>
      (await import('./model.js')).registerModel({
        name,
        implementation,
        servers,
        scripts: scripts.filter((script) => script.flat().length <= calls),
        reconfigurations: implementation === 'chain' ? reconfigurations : 0,
      }),
  });

export const explorations: Readonly<Record<string, ExplorationEntry>> = {
  wormspace: explored('wormspace', 'paxos', [
    [['write'], ['write']],
    [['unsafe'], ['read', 'read']],
    [['unsafe'], ['write', 'read']],
    [
      ['write', 'read'],
      ['write', 'read'],
    ],
  ]),
  tokens: explored('tokens', 'paxos', [
    [['unsafe'], ['unsafe']],
    [['unsafe'], ['unsafe', 'read']],
    [['unsafe'], ['captureSegment', 'tokenWrite']],
    [['capture', 'tokenWrite'], ['tokenWrite']],
    [['captureSegment', 'tokenWrite'], ['write']],
    [
      ['capture', 'tokenWrite'],
      ['tokenWrite', 'read'],
    ],
  ]),
  trim: explored('trim', 'paxos', [
    [['write'], ['trim']],
    [['unsafe'], ['read', 'trim']],
    [['unsafe', 'read'], ['trim']],
    [['trim'], ['read'], ['read']],
    [['unsafe', 'read'], ['read'], ['trim']],
  ]),
  listen: explored('listen', 'paxos', [
    [['unsafe'], ['listen']],
    [['unsafe'], ['listen', 'read']],
    [['unsafe', 'trim'], ['listen']],
    [['unsafe'], ['write', 'read'], ['listen']],
  ]),
  chain: explored('chain', 'chain', [
    [['write'], ['write']],
    [['write'], ['read']],
    [['write'], ['listen']],
    [['trim'], ['read']],
    [['write'], ['read', 'read']],
    [
      ['write', 'read'],
      ['write', 'read'],
    ],
  ]),
};
