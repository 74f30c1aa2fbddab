/** `ironkeel credential`: changes passwords, keys and certificates (docs/secure.md). */
import { Argument, type Command, Option } from 'commander';
import type { CredentialFlags, KindName, Verb } from './credential/run.js';

const kindNames: readonly KindName[] = ['password', 'token', 'key', 'certificate', 'authority'];

const descriptions: Readonly<Record<Verb, string>> = {
  add: "Generate a Redis user's password, an HTTP token, a key or a client's certificate, which may be limited. Never overwrites a file.",
  renew:
    'Start a change: generate a new credential, while the old one stays valid. The replaced files move to the directory "previous".',
  switch: "Start to use a node's new key or the new authority, once every node accepts it.",
  retire: 'Finish a change: make the old credential invalid. A reload then ends its connections.',
  revoke: 'Make a credential invalid without a replacement. A reload then ends its connections.',
};

const withFlags = (command: Command): Command =>
  command
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option('--json', 'print one JSON object as the last line');

const namesIn = (text: string, earlier: readonly string[] = []): readonly string[] => [
  ...earlier,
  ...text.split(',').map((name) => name.trim()),
];

const addRights = (add: Command): Command =>
  add
    .addOption(new Option('--only <right>', 'allow only reads, or for a key only backups').choices(['read', 'backup']))
    .addOption(
      new Option(
        '--requests <names>',
        'allow a key or a token only these requests and consumers of the service, separated by commas',
      )
        .argParser(namesIn)
        .conflicts('only'),
    )
    .addOption(new Option('--administrator', 'allow a key admin commands').conflicts(['only', 'requests']));

/** Adds `credential` to the command line. */
export const registerCredential = (program: Command): void => {
  const credential = program
    .command('credential')
    .description("Add, change and revoke passwords, tokens, keys and certificates in a deployment's files.");
  withFlags(credential.command('list'))
    .description('List the credentials, with their rights, their expiry and the next step of an unfinished change.')
    .action(async (flags: CredentialFlags) => (await import('./credential/run.js')).listCredentials(flags));
  for (const verb of Object.keys(descriptions) as Verb[]) {
    const command = withFlags(credential.command(verb))
      .description(descriptions[verb])
      .addArgument(new Argument('<kind>', 'the kind of credential').choices(kindNames))
      .argument('[names...]', 'users, tokens, keys or nodes; the authority needs no name')
      .action(async (kind: KindName, names: readonly string[], flags: CredentialFlags) =>
        (await import('./credential/run.js')).changeCredentials(verb, kind, names, flags),
      );
    if (verb === 'add') addRights(command);
  }
};
