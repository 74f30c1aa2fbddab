/** Each of Raft's decision rules reports the mistake that it is meant for. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { counterexamplesOf } from '../../src/checks/counterexamples/counterexamples.js';
import { probeSuffix } from '../../src/checks/simulator/checkers/decisions.js';
import { steered } from '../../src/checks/simulator/steered.js';
import { E } from '../../src/spec/prelude.js';
import { type RaftStep, sentOf } from '../../systems/raft/checks/decisions/journal.js';
import { votersIn } from '../../systems/raft/refinement/history.js';
import { raftSystem } from '../../systems/raft/system.js';
import { vard } from '../../systems/vard/system.js';
import { campaignOnly } from '../campaign-size.js';
import { decisionCases, type Mistakes } from '../checks/simulator/decision-cases.js';
import { firstFound } from '../transformers/runs.js';

const unacknowledged = { 'journal.acknowledged': new Map() };
const silent = { sent: [] };
const isLeading = (s: RaftStep): boolean => s.after.role === 'leader';
const appends = (s: RaftStep): boolean => s.received?.tag === 'append' && s.after.log.last > s.before.log.last;
const changes = (s: RaftStep): boolean => isLeading(s) && s.after.configs.length > s.before.configs.length;
const heardNow = (s: RaftStep) => ({ 'previous.heard': { leader: 'another', atMs: s.nowMs } });

const mistakes: Mistakes<RaftStep> = {
  'adopts a higher term': (s) => s.after.term > s.before.term && { after: s.before },
  'a term changes only': (s) => s.received?.tag === 'preVote' && { 'after.term': s.received.term },
  'earlier term has no effect': (s) => s.received?.tag === 'voted' && { 'received.term': s.before.term - 1 },
  'answered with the current term': (s) => sentOf(s, 'outdated') && silent,
  'a restart keeps': (s) => s.action === 'reboot' && { 'after.votedFor': null },
  'times out only after': (s) => s.action === 'timeout' && heardNow(s),
  'a pre-vote changes neither': (s) => sentOf(s, 'preVoted') && { 'after.heardMs': s.nowMs },
  'majority of pre-votes': (s) => s.action === 'campaign' && { 'previous.preVotes': new Set() },
  'does not campaign': (s) => s.action === 'campaign' && { 'me.life': s.me.life + 1 },
  'reports its own last entry': (s) => sentOf(s, 'requestVote') && { 'sent.0.message.lastTerm': s.after.term },
  'at least as up to date': (s) => sentOf(s, 'voted') && { 'received.lastTerm': 0, 'received.lastIndex': 1e6 },
  'records its first vote': (s) => sentOf(s, 'voted') && { 'after.votedFor': null },
  'ignores other candidates': (s) => sentOf(s, 'preVoted') && heardNow(s),
  'is free to vote': (s) => sentOf(s, 'voted') && silent,
  'votes of a majority': (s) => s.action === 'becomeLeader' && { 'journal.votes': new Set() },
  'a new leader appends': (s) => s.action === 'becomeLeader' && { 'after.log': s.before.log },
  'an append carries': (s) => s.action === 'replicate' && { 'sent.0.message.commit': s.after.log.last },
  'previous entry matches': (s) => appends(s) && { 'received.prevTerm': s.after.term + 1 },
  'at the first conflict': (s) => sentOf(s, 'appended') && { 'after.log.last': s.before.log.last - 1 },
  'acknowledges only': (s) => appends(s) && { 'after.log': s.before.log },
  'rejects any other': (s) => sentOf(s, 'rejected') && silent,
  'credits a follower': (s) => s.received?.tag === 'appended' && unacknowledged,
  'an answer to a probe': (s) => s.received?.tag === 'appended' && { after: s.before },
  'a majority has acknowledged': (s) => s.action === 'commit' && { 'after.commit': s.after.log.last },
  'commits by counting': (s) => s.action === 'commit' && { 'after.term': s.after.term + 1 },
  'commits no further': (s) => appends(s) && { 'after.commit': s.after.log.last },
  'applies only the next': (s) => s.action === 'execute' && { 'before.commit': s.before.applied },
  'term in which it arrived': (s) => s.answered.length > 0 && { answered: [undefined] },
  'commit index at its arrival': (s) => s.answered.length > 0 && { 'answered.0.commit': s.before.applied + 1 },
  'confirm a round': (s) => s.answered.length > 0 && { 'answered.0.sentRound': s.before.round },
  'compacts only': (s) => s.action === 'compact' && { 'before.applied': s.after.log.base - 1 },
  'a snapshot names': (s) => s.action === 'takeSnapshot' && { 'after.outbound.config.index': s.after.applied + 1 },
  'neither fetches nor installs': (s) => s.action === 'install' && { 'before.log': { ...s.after.log } },
  'fetches an offered': (s) => s.received?.tag === 'snapshot' && silent,
  'assembles a snapshot': (s) => s.received?.tag === 'piece' && { 'received.index': s.received.index - 1 },
  'a complete snapshot': (s) => s.action === 'install' && { 'after.log.baseTerm': 0 },
  'previous change is committed': (s) => changes(s) && { 'before.configs.0.index': s.before.commit + 1 },
  'entry of its term is committed': (s) => changes(s) && { 'before.term': s.before.term + 1 },
  'at most one voter': (s) => changes(s) && { 'after.configs.1.members.voters': votersIn(s.before).slice(2) },
  'has caught up': (s) => s.action === 'promote' && unacknowledged,
  'its removal is committed': (s) => changes(s) && { action: 'abdicate', before: s.after },
  'applied its own removal': (s) => isLeading(s) && { 'me.address': 'removed' },
  'aborts a transfer': (s) =>
    s.action === 'urge' && { action: 'heartbeat', nowMs: s.nowMs + s.parameters.electionTimeoutMs },
  'appends nothing during': (s) => s.action === 'urge' && { 'after.log.last': s.before.log.last + 1 },
  'has the whole log': (s) => s.action === 'urge' && unacknowledged,
};

const system = await raftSystem.simulated();

describe('the decision checks of Raft', () => decisionCases(system, [0, 2, 3, 4, 6, 9, 12], mistakes));

it('a probe finds a server that votes for a shorter log after a compaction, without an election', async () => {
  const { protocol } = system.definition.refinement;
  const correct = protocol.step;
  const careless = vi.spyOn(protocol, 'step').mockImplementation((state, step) => {
    if (step.packet?.message.tag !== 'requestVote' || state.raft.log.base === 0) return correct(state, step);
    const message = { ...step.packet.message, lastIndex: state.raft.log.last };
    return correct(state, { ...step, packet: { ...step.packet, message } });
  });
  onTestFinished(() => careless.mockRestore());
  const compacting = steered(system, { parameters: { retainOpsMax: 1 }, monitored: false });
  const found = await firstFound(compacting, [], {
    nodes: 3,
    systemOptions: { app: 'counter', changes: false, handOvers: false },
  });
  expect(found?.rule).toBe(`a server votes only for a log that is at least as up to date as its own${probeSuffix}`);
});

it.each([{ tier: 'light' }, ...campaignOnly({})] as const)(
  'a schedule repeats a snapshot transfer of a run with %o',
  async (options) => {
    const small = steered(await vard.simulated(), { parameters: { retainOpsMax: 1, pieceBytesMax: 16 } });
    const rules = [{ name: 'no install', source: 'this test', brokenBy: (tag: unknown) => tag === 'install' && {} }];
    const counterexamples = counterexamplesOf({
      ...small,
      decisions: {
        journal:
          () =>
          ({ step }) =>
            step.tag,
        rules,
        modes: [],
      },
    });
    for (let seed = 1; seed <= 30; seed++) {
      const run = { seed, steps: 800, nodes: 3, faults: ['partition'] as const, ...options };
      const made = await counterexamples.make(run, { plant: undefined, shrink: undefined });
      if (E.isLeft(made)) continue;
      expect(made.right).toMatchObject({ deterministic: true, counterexample: { schedule: expect.any(Array) } });
      expect(await counterexamples.replay(made.right.counterexample)).toMatchObject({ right: { same: true } });
      return;
    }
    expect.unreachable('no run installed a snapshot');
  },
);
