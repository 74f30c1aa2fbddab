/**
 * Runs campaign tests for a limited time, starting with the files that have waited longest:
 * `npm run test:campaigns:share -- [--minutes N] [--list] [PATH...]`. It tests the project in the working directory.
 */
import { parseArgs } from 'node:util';
import { campaignFiles } from './campaign-share/files.mjs';
import { Rotation } from './campaign-share/rotation.mjs';
import { runFile } from './campaign-share/run-file.mjs';
import { exitCodeOf, runShare, summaryOf } from './campaign-share/share.mjs';

const minutesMax = 7 * 24 * 60;

const planOrExit = () => {
  try {
    const { values, positionals } = parseArgs({
      options: { minutes: { type: 'string', default: '10' }, list: { type: 'boolean' } },
      allowPositionals: true,
    });
    const minutes = Number(values.minutes);
    if (!(minutes > 0 && minutes <= minutesMax))
      throw new Error(`--minutes takes a number above 0 and up to ${minutesMax}, not "${values.minutes}".`);
    const rotation = new Rotation('.ironkeel/campaign-share.json');
    const day = new Date().toISOString().slice(0, 10);
    return { minutes, list: values.list, rotation, files: rotation.ordered(campaignFiles(positionals), day) };
  } catch (error) {
    console.error(error.message);
    return process.exit(2);
  }
};

const { minutes, list, rotation, files } = planOrExit();
if (list) console.log(files.join('\n'));
else {
  const stop = new AbortController();
  setTimeout(() => stop.abort('timeout'), minutes * 60_000).unref();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort('interrupt'));
  const results = await runShare(files, rotation, runFile, stop.signal);
  console.log(summaryOf(results));
  process.exitCode = stop.signal.reason === 'interrupt' ? 130 : exitCodeOf(results);
}
