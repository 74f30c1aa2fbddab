/** `ironkeel config generate`: writes the files that derive from a deployment's record again. */
import { UsageError } from '../../../platform/outcome.js';
import { recordName } from './deployment.js';
import { applySteps, printSteps, rollingUpdate, startCommand } from './next-steps.js';
import { openSite, saveSite } from './site.js';

/** Runs the command. Throws a `UsageError`, and has then changed nothing. */
export const generateFiles = async (flags: { readonly config: string; readonly json?: boolean }): Promise<void> => {
  const site = await openSite(flags.config);
  const { deployment, files } = site;
  if (!site.hasRecord)
    throw new UsageError(`${flags.config} has no ${recordName}. Run: ironkeel config adopt --config ${flags.config}`);
  await saveSite(site);
  const lines = [
    files.written.length === 0 ? 'The generated files are up to date.' : `Wrote ${files.written.join(', ')}.`,
    ...(deployment.platform === 'compose' && files.written.includes('compose.yaml')
      ? ['Update the containers, one node at a time:', `  ${rollingUpdate(deployment)} && ${startCommand(deployment)}`]
      : []),
    ...applySteps(deployment, files),
  ];
  printSteps('config generate', lines, flags, { files: files.written });
};
