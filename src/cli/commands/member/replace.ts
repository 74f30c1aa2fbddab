/** Takes the steps of `ironkeel member replace`, until the replacement is complete or its time is up. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LoadedCluster } from '../../../cluster/registry/cluster-config.js';
import type { MembershipView } from '../../../operations/admin/membership-admin.js';
import { nextStepOf, type Replacement } from '../../../operations/admin/replacement.js';
import { E } from '../../../spec/prelude.js';
import { answerTimeoutMs, type Membership, refused } from '../admin.js';
import { awaitServing } from './readiness.js';

const pauseMs = 100;

/** The old and the new node, as the operator named them. */
interface Names {
  readonly goes: string;
  readonly comes: string;
}

/** Reads the membership again. An answer from a replica that lags does not replace `told`. */
export const reread = async ({ config, office, told }: Membership, timeoutMs: number): Promise<MembershipView> => {
  const now = await office.ask(config, timeoutMs);
  return E.isRight(now) && now.right.configuration >= told.configuration ? now.right : told;
};

/** `pending` says what remains after a timeout. Throws a `UsageError` if the cluster refuses the first change. */
export const replaceMember = async (
  cluster: LoadedCluster & Membership,
  wanted: Replacement,
  { goes, comes }: Names,
  deadlineMs: number,
): Promise<{ readonly told: MembershipView; readonly pending: string | undefined }> => {
  const { config, office } = cluster;
  const waitWords = {
    caughtUp: `${comes} has not caught up yet`,
    answers: `${comes} is a member, but does not answer`,
    removable: 'too few members answer, or another change is in progress',
  };
  let { told } = cluster;
  let hasChanged = false;
  const unfinished = (why: string) => {
    const rest = told.members.includes(wanted.remove)
      ? `. ${goes} is still a member. Repeat the command to finish`
      : '';
    return { told, pending: `${why}${rest}` };
  };
  for (;;) {
    let step = nextStepOf(told, wanted);
    if (step.tag === 'remove' && told.answered.includes(wanted.remove)) {
      // The old node's gateway is needed until the new one's is open.
      const unready = await awaitServing(cluster, wanted.add.address, deadlineMs);
      if (unready !== undefined) return unfinished(`${comes} is a member, but does not serve yet (${unready})`);
      told = await reread({ config, office, told }, answerTimeoutMs);
      step = nextStepOf(told, wanted);
    }
    if (step.tag === 'done') return { told, pending: undefined };
    if (step.tag === 'wait') {
      if (performance.now() >= deadlineMs) return unfinished(waitWords[step.until]);
      await sleep(pauseMs);
      told = await reread({ config, office, told }, answerTimeoutMs);
      continue;
    }
    // The whole change lets such a system refuse before it has added a node in place of one that cannot leave.
    const cannotFinish = office.removalNeedsAll === true && told.members.some((node) => !told.answered.includes(node));
    const change = step.tag === 'add' && cannotFinish ? wanted : step.change;
    const ended = await office.order(config, told, change, Math.max(0, deadlineMs - performance.now()));
    if (E.isLeft(ended)) {
      if (hasChanged) return unfinished(`${comes} has joined, but ${ended.left}`);
      throw refused(ended.left);
    }
    hasChanged = true;
    told = ended.right.told;
    if (ended.right.late) return unfinished(ended.right.rest ?? waitWords.caughtUp);
    if (change.remove !== null) return { told, pending: undefined };
    if (!told.members.includes(wanted.add.address)) return unfinished(`no node lists ${comes} as a member yet`);
  }
};
