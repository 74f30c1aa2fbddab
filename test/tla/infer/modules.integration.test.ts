/** Inference on the project's own modules, without their lemmas, and on modules with other kinds of state. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { type InferResult, inferInvariant } from '../../../src/tla/prove/infer/infer.js';
import { isCampaign } from '../../campaign-size.js';
import { directoryWith } from '../specs.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

interface Case {
  readonly file: string;
  /** The definitions to remove. */
  readonly lemmas?: string;
  readonly safety?: string;
  /** Without it, the property is false. */
  readonly guard: string | RegExp;
  /** What replaces the guard; by default `TRUE`. */
  readonly mistake?: string;
  /** Some of the names of its lemmas. */
  readonly names?: readonly string[];
  readonly lemmasMax?: number;
  readonly isInCi?: boolean;
}

const own = 'test/tla/infer/specs';

const cases: readonly Case[] = [
  { file: 'templates/monitored/Booking.tla', guard: 'voted[n][m.seat] \\in {None, m.guest}', isInCi: true },
  {
    file: 'examples/election/Election.tla',
    lemmas: 'VotesAreKept|OneVote|WinsAreElected|Inv',
    safety: 'OneWinner',
    guard: 'm.term > voted[n]',
  },
  {
    file: 'systems/lock/proof/LockNode.tla',
    lemmas: 'HolderIsLast|EpochsAreTrue|OldIsTaken|Inv',
    guard: 'm.epoch > epoch[n]',
  },
  {
    file: 'systems/lock/proof/RingLock.tla',
    lemmas: 'HolderIsLast|PacketsAreTrue|OldIsTaken|Inv',
    guard: 'm.epoch > epoch[m.node]',
  },
  {
    file: 'systems/lockserv/proof/LockServ.tla',
    lemmas: 'Tokens|OneToken|HeadHasIt|Inv',
    guard: /(?<=IF )queue = <<>>/,
  },
  { file: `${own}/Tpc.tla`, guard: 'ready = RM', isInCi: true },
  { file: `${own}/Ship.tla`, guard: 'n = Leader' },
  { file: `${own}/Peterson.tla`, guard: 'turn # 1 - self' },
  {
    file: `${own}/Synod.tla`,
    guard: 'k.vbal <= m.vbal',
    mistake: 'k.vbal >= m.vbal',
    names: ['ProposalsKeepChoosableVal', 'OneValPerBalInProposals', 'NoVotesSkippedByPromises'],
    lemmasMax: 14,
  },
  {
    file: `${own}/RaftVote.tla`,
    guard: /(?<=m.to = s \/\\ )m.term = term\[s\]/,
    mistake: 'm.term <= term[s]',
    names: ['GrantedFromVote', 'LeaderImpliesGrantedInQuorum'],
  },
  {
    file: `${own}/ZabDiscovery.tla`,
    guard: 'e > accepted[p]',
    mistake: 'e >= accepted[p]',
    names: ['NewleaderBackedByQuorumOfAckepoch'],
  },
];

const inferIn = ({ file, lemmas, safety = 'Safety' }: Case, change: (text: string) => string): Promise<InferResult> => {
  const path = join(root, file);
  const config = path.replace(/tla$/, 'cfg');
  const text = readFileSync(path, 'utf8').replace(new RegExp(`^(${lemmas ?? '$^'})(\\(.*\\))? ==.*\n`, 'gm'), '');
  const directory = directoryWith({
    [basename(path)]: change(text),
    ...(existsSync(config) && { [basename(config)]: readFileSync(config, 'utf8') }),
  });
  return inferInvariant(join(directory, basename(path)), {
    invariant: 'TypeOK',
    safety,
    libraries: [dirname(path)],
    seed: 1,
  });
};

describe.each(cases)('$file', (one) => {
  const isRun = isCampaign || one.isInCi === true;

  it.runIf(isRun)('is proved with a few inferred lemmas', { timeout: 300_000 }, async () => {
    const { result, text, lemmas } = await inferIn(one, (module) => module);
    expect(result, text).toBe('proved');
    expect(lemmas.length).toBeGreaterThan(1);
    expect(lemmas.length).toBeLessThanOrEqual(one.lemmasMax ?? 11);
    expect(lemmas.map((lemma) => lemma.split(' ')[0])).toEqual(expect.arrayContaining(one.names ?? []));
  });

  it('violates its property without a guard', { timeout: 300_000 }, async () => {
    const { result, text, lemmas } = await inferIn(one, (module) => module.replace(one.guard, one.mistake ?? 'TRUE'));
    expect(result, text).toBe('counterexample');
    expect(text).toMatch(/^State 3: .*^counterexample: the invariant \S+ is violated/ms);
    expect(lemmas).toEqual([]);
  });
});

it('a time limit that has passed ends the search without a verdict', async () => {
  const options = { invariant: 'TypeOK', safety: 'Safety', seed: 1, timeLimitMs: 0 };
  expect(await inferInvariant(join(root, own, 'Tpc.tla'), options)).toMatchObject({
    result: 'unknown',
    reason: expect.stringContaining('time limit'),
  });
});

it.runIf(isCampaign)(
  'a search without a time limit gives up by itself, with its lemmas and a counterexample to induction',
  async () => {
    const options = { invariant: 'TypeOK', safety: 'Safety', seed: 1, patienceSeconds: 0 };
    const { result, reason, text } = await inferInvariant(join(root, own, 'Tpc.tla'), options);
    expect({ result, reason }).toEqual({ result: 'unknown', reason: expect.stringContaining('does not converge') });
    expect(text).toMatch(/^A state that the lemmas allow:.*^After \w+.*which violates/ms);
  },
);
