/** The entry point of a job process. It loads one campaign's system, and then runs the items that it is sent. */

import type { JobAnswer, JobRequest } from '../../tools/campaign/job-process.js';
import type { Outcome } from '../../tools/campaign/kind.js';
import { kindOf } from './kinds/kinds.js';

let run: ((item: number) => Promise<Outcome>) | undefined;

const answerTo = async (request: JobRequest): Promise<JobAnswer> => {
  try {
    if ('campaign' in request)
      run = await (await kindOf(request.campaign)).open(request.campaign.settings, request.names);
    const outcome = 'item' in request ? await run?.(request.item) : undefined;
    const { user, system } = process.cpuUsage();
    return { outcome: outcome ?? { value: null }, cpuMs: (user + system) / 1000 };
  } catch (error) {
    return { crash: (error instanceof Error ? error.message : String(error)).split('\n')[0] ?? '' };
  }
};

process.on('message', async (request: JobRequest) => {
  process.send?.(await answerTo(request));
});
process.once('disconnect', () => process.exit(1));
// Ctrl-C and systemd signal the whole process group. The worker must not take this process's end for a crash.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined);
