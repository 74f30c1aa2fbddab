/** Each of IronRSM's decision rules reports the mistake that it is meant for. */
import { describe } from 'vitest';
import { type PaxosStep, reconfigures, sentOf } from '../../systems/ironrsm/checks/decisions/journal.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { decisionCases, type Mistakes } from '../checks/simulator/decision-cases.js';

const otherBatch = Uint8Array.of(1, 2, 3);

const mistakes: Mistakes<PaxosStep> = {
  'a view advances': (s) => s.action === 'checkSuspicions' && { 'journal.suspected': new Map() },
  'prepares only its own': (s) => s.action === 'enterNewView' && { prepared: s.after.proposer.ballot },
  'lists its incarnation': (s) => sentOf(s, '2b') && { 'before.life': s.before.life + 1 },
  'neither promises': (s) => sentOf(s, '2b') && { 'journal.promised.seqno': s.journal.promised.seqno + 1 },
  'remembers its highest': (s) => sentOf(s, '1b') && { 'after.acceptor': s.before.acceptor },
  'a promise reports': (s) => sentOf(s, '1b') && { 'sent.0.votes': sentOf(s, '1b')?.votes.slice(1) },
  'votes only for the proposal': (s) => sentOf(s, '2b') && { 'received.batch': otherBatch },
  'promises of a majority': (s) =>
    s.action === 'enterPhase2' && { 'journal.led.promises': new Map([...s.journal.led.promises].slice(1)) },
  'repeats the vote': (s) => s.action === 'nominate' && { 'sent.0.batch': otherBatch },
  'one proposal for each': (s) => s.action === 'nominate' && { 'sent.0.opn': s.before.proposer.nextOpn - 1 },
  "every promise's truncation point": (s) => s.action === 'nominate' && { 'sent.0.opn': 0 },
  'decides only a batch': (s) =>
    s.action === 'decide' && { 'journal.heard': new Map([...s.journal.heard].map(([opn, [one]]) => [opn, [one]])) },
  'executes only the next': (s) => s.action === 'execute' && { 'before.executor.decided': null },
  'truncates only': (s) =>
    s.action === 'truncate' && { 'after.acceptor.truncationPoint': s.after.executor.opsComplete },
  'a heartbeat reports': (s) => sentOf(s, 'heartbeat') && { 'sent.0.opsComplete': s.after.proposer.nextOpn },
  'assembles a state': (s) => s.received?.tag === 'statePiece' && { source: s.before.constants.me },
  'installs only': (s) =>
    s.received?.tag === 'statePiece' &&
    s.before.executor !== s.after.executor && { 'before.executor.opsComplete': s.received.opn + 1 },
  'members change only': (s) => reconfigures(s) && { 'after.executor.opsComplete': s.before.executor.opsComplete },
  'inherits no leadership': (s) => reconfigures(s) && { 'after.proposer': s.before.proposer },
  'ballot in which it arrived': (s) => s.answered.length > 0 && { answered: [undefined] },
  'before its arrival': (s) => s.answered.length > 0 && { 'answered.0.end': s.before.executor.opsComplete + 1 },
  'confirm a round': (s) => s.answered.length > 0 && { 'answered.0.sentRound': s.before.reads.round },
};

describe('the decision checks of IronRSM', () => decisionCases(ironrsmSimulation, [0, 3, 6], mistakes));
