/** The flags that name a campaign's NATS server. */
import { type Command, Option } from 'commander';
import { wholeFlag } from '../../platform/outcome.js';

/** Adds the flags to a command. */
export const withServerFlags = (command: Command): Command =>
  command
    .addOption(new Option('--server <url>', 'nats://HOST:PORT or tls://HOST:PORT; several with commas').env('NATS_URL'))
    .addOption(new Option('--creds <file>', 'NATS credentials file, with a user JWT and its seed').env('NATS_CREDS'))
    .addOption(new Option('--nkey <file>', "file with a NATS user's NKey seed").env('NATS_NKEY'))
    .addOption(new Option('--tls-ca <file>', "certificate of the server's authority").env('NATS_CA'))
    .addOption(new Option('--tls-cert <file>', 'client certificate, for mutual TLS').env('NATS_CERT'))
    .addOption(new Option('--tls-key <file>', 'private key of the client certificate').env('NATS_KEY'))
    .option(
      '--stream-replicas <n>',
      'copies of each stream (default: 3 in a cluster)',
      wholeFlag('--stream-replicas', 1, 5),
    )
    .option('--stream-mib <n>', 'size limit of each stream; it never shrinks', wholeFlag('--stream-mib', 1, 2 ** 30));
