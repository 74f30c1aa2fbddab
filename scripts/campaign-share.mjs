/**
 * Runs the campaign files that have not passed on this release, for a limited time, and records them in the table:
 * `npm run test:campaigns:share -- [--minutes N] [--list] [--again] [PATH...]`. `--again` includes the files that have
 * passed, and `--check` only fails if a file is outstanding. It tests the project in the working directory.
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { campaignFiles } from './campaign-share/files.mjs';
import { runFile } from './campaign-share/run-file.mjs';
import { exitCodeOf, runShare, summaryOf } from './campaign-share/share.mjs';
import { CampaignTable } from './campaign-share/table.mjs';

const minutesMax = 7 * 24 * 60;
const flag = { type: 'boolean' };

const planOrExit = () => {
  try {
    const { values, positionals } = parseArgs({
      options: { minutes: { type: 'string', default: '10' }, list: flag, again: flag, check: flag },
      allowPositionals: true,
    });
    const minutes = Number(values.minutes);
    if (!(minutes > 0 && minutes <= minutesMax))
      throw new Error(`--minutes takes a number above 0 and up to ${minutesMax}, not "${values.minutes}".`);
    const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
    const table = new CampaignTable('test/campaigns.tsv', campaignFiles([]), version);
    const chosen = table.ordered(campaignFiles(positionals));
    return { ...values, minutes, table, chosen, outstanding: chosen.filter((file) => table.isOutstanding(file)) };
  } catch (error) {
    console.error(error.message);
    return process.exit(2);
  }
};

const { minutes, list, again, check, table, chosen, outstanding } = planOrExit();
const files = again ? chosen : outstanding;
if (list) console.log(files.join('\n'));
else if (check && outstanding.length > 0) {
  console.log(outstanding.join('\n'));
  console.log(
    `${outstanding.length} of ${chosen.length} campaign files have not passed on ${table.release}. Run: npm run test:campaigns:share`,
  );
  process.exitCode = 1;
} else if (check || files.length === 0) {
  const total = Math.round(table.secondsOf(chosen) / 60);
  console.log(`All ${chosen.length} campaign files have passed on ${table.release}, in ${total} minutes.`);
} else {
  const stop = new AbortController();
  setTimeout(() => stop.abort('timeout'), minutes * 60_000).unref();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort('interrupt'));
  const results = await runShare(files, table, runFile, stop.signal);
  console.log(summaryOf(results));
  process.exitCode = stop.signal.reason === 'interrupt' ? 130 : exitCodeOf(results);
}
