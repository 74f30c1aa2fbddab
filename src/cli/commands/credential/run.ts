/** Runs the subcommands of `ironkeel credential`, and prints what the operator has to do next. */

import { table } from '../../../define/tools/table.js';
import { nameText } from '../../../operations/config/schema.js';
import { conclude, exitCodes, UsageError } from '../../../platform/outcome.js';
import { applySteps, kubectlApply, printSteps } from '../config/next-steps.js';
import { openSite, type Site, saveSite } from '../config/site.js';
import { authority } from './authority.js';
import { certificates } from './certificates.js';
import { type Kind, type Rights, refused, type Step } from './change.js';
import { keys } from './keys.js';
import { passwords } from './passwords.js';
import { tokens } from './tokens.js';

/** The flags of all subcommands. */
export interface CredentialFlags extends Rights {
  readonly config: string;
  readonly json?: boolean;
}

export type Verb = Exclude<keyof Kind, 'list'>;

const kinds = { password: passwords, token: tokens, key: keys, certificate: certificates, authority } as const;

export type KindName = keyof typeof kinds;

export const listCredentials = async ({ config, json = false }: CredentialFlags): Promise<void> => {
  const site = await openSite(config);
  const credentials = Object.entries(kinds).flatMap(([kind, { list }]) =>
    list(site).map(({ name, rights, expires = null, next = null }) => ({ kind, name, rights, expires, next })),
  );
  const rows = credentials.map((row) => Object.values(row).map((cell) => cell ?? '-'));
  if (!json) process.stdout.write(table(['kind', 'name', 'rights', 'expires', 'next step'], rows));
  conclude({ command: 'credential list', exitCode: exitCodes.ok, json, fields: { credentials } });
};

const assertNames = (verb: Verb, kind: KindName, names: readonly string[]): void => {
  if (kind === 'authority' ? names.some((name) => name !== 'ca') : names.length === 0)
    throw new UsageError(
      kind === 'authority'
        ? `The authority takes no name. Run: ironkeel credential ${verb} authority`
        : `Name the ${kind}, as "ironkeel credential list" shows it.`,
    );
  const unfit = names.find((name) => !nameText.is(name) || /^[.-]/.test(name));
  if (verb === 'add' && unfit !== undefined)
    throw new UsageError(`The name "${unfit}" must have 1 to 64 letters, digits, "_", or inner "-" or ".".`);
};

/** The lines that bring the changed files to the nodes. */
const deliverySteps = ({ deployment, files }: Site, ofNodes: NonNullable<Step['ofNodes']>): readonly string[] => {
  const isConfigChanged = files.written.includes(deployment.config);
  if (deployment.platform === 'kubernetes' && ofNodes.length > 0)
    return [
      'Apply the files, and restart the nodes one at a time, because a pod gets its secrets only when it starts:',
      `  ${kubectlApply}`,
      ...['restart', 'status'].map(
        (verb) => `  kubectl -n ${deployment.namespace} rollout ${verb} statefulset/ironkeel`,
      ),
    ];
  if (!isConfigChanged && ofNodes.length === 0)
    return files.written.includes('kubernetes-secrets.yaml') ? ['Apply the files:', `  ${kubectlApply}`] : [];
  if (deployment.platform !== 'machines') return applySteps(deployment, files);
  return [
    ...ofNodes.map(([node, ...own]) => `Copy ${own.join(' and ')} to the machine of node ${node}.`),
    ...(isConfigChanged ? [`Copy ${deployment.config} to every machine.`] : []),
    ofNodes.length === 0
      ? 'Send each node SIGHUP (systemctl reload under systemd).'
      : 'Send each node SIGHUP. Under systemd, restart the nodes one at a time instead, because a unit gets its secrets only when it starts.',
  ];
};

/** Changes all named credentials or none. Throws a `UsageError`. */
export const changeCredentials = async (
  verb: Verb,
  kind: KindName,
  names: readonly string[],
  flags: CredentialFlags,
): Promise<void> => {
  assertNames(verb, kind, names);
  const site = await openSite(flags.config);
  const { files } = site;
  if (!site.hasRecord && ['compose.yaml', 'kubernetes.yaml'].some((name) => files.has(name)))
    throw refused(`the containers would miss the change. First run: ironkeel config adopt --config ${flags.config}`);
  const steps: Step[] = [];
  const subjects = kind === 'authority' ? [''] : [...new Set(names)];
  for (const name of subjects) steps.push(await kinds[kind][verb](site, name, flags));
  await saveSite(site);
  const delivery = deliverySteps(
    site,
    steps.flatMap(({ ofNodes = [] }) => ofNodes),
  );
  const when = delivery.length === 0 ? 'Now' : 'Once every node has the change,';
  const following = (['switch', 'retire'] as const).flatMap((next) => {
    const named = subjects.filter((_, i) => steps[i]?.next === next);
    const words = ['ironkeel credential', next, kind, ...named, '--config', flags.config].filter(Boolean);
    return named.length === 0 ? [] : [`  ${words.join(' ')}`];
  });
  const lines = [
    ...steps.map(({ done }) => done),
    ...delivery,
    ...new Set(steps.flatMap(({ afterwards }) => (afterwards === undefined ? [] : `${when} ${afterwards}`))),
    ...(following.length === 0 ? [] : ['When that is done, continue with:', ...following]),
  ];
  printSteps(`credential ${verb}`, lines, flags, { files: files.written.toSorted() });
};
