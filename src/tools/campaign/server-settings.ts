/** The NATS server's address and credentials. Passwords and tokens have no flags, because `ps` would show them. */
import { UsageError } from '../../platform/outcome.js';

/** The flags of every `campaign` command. All texts but `server` are paths. */
export interface ServerFlags {
  readonly server?: string | undefined;
  readonly creds?: string | undefined;
  readonly nkey?: string | undefined;
  readonly tlsCa?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly streamReplicas?: number | undefined;
  readonly streamMib?: number | undefined;
}

/** Everything that a connection needs. */
export interface ServerSettings extends Omit<ServerFlags, 'server'> {
  /** `HOST:PORT` of each server. */
  readonly hosts: readonly string[];
  /** Whether to refuse a server without TLS. */
  readonly requiresTls: boolean;
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly token: string | undefined;
}

const parseServer = (text: string) => {
  try {
    const { protocol, hostname, port, username, password } = new URL(text.includes('://') ? text : `nats://${text}`);
    if (['nats:', 'tls:'].includes(protocol) && hostname !== '')
      return {
        host: `${hostname}:${port || 4222}`,
        isTls: protocol === 'tls:',
        user: decodeURIComponent(username),
        password: decodeURIComponent(password),
      };
  } catch {
    // Reported below.
  }
  throw new UsageError(`--server takes nats://HOST:PORT or tls://HOST:PORT, not "${text.replace(/^.*@/s, '')}".`);
};

/** Throws a `UsageError` if the flags do not fit together. An empty value counts as unset. */
export const serverSettingsOf = (flags: ServerFlags, env: NodeJS.ProcessEnv = process.env): ServerSettings => {
  if (!flags.server)
    throw new UsageError('A campaign needs a NATS server, so pass --server nats://HOST:4222 or set NATS_URL.');
  const servers = flags.server.split(',').map((text) => parseServer(text.trim()));
  const [creds, nkey, tlsCa, tlsCert, tlsKey] = [flags.creds, flags.nkey, flags.tlsCa, flags.tlsCert, flags.tlsKey].map(
    (path) => path || undefined,
  );
  if ((tlsCert === undefined) !== (tlsKey === undefined))
    throw new UsageError('--tls-cert and --tls-key go together, so pass both or neither.');
  const inUrl = servers.find(({ user }) => user !== '');
  // In a NATS URL, a name without a password is a token.
  const isToken = inUrl?.password === '';
  return {
    hosts: servers.map(({ host }) => host),
    requiresTls: servers.some(({ isTls }) => isTls) || (tlsCa ?? tlsCert) !== undefined,
    creds,
    nkey,
    tlsCa,
    tlsCert,
    tlsKey,
    streamReplicas: flags.streamReplicas,
    streamMib: flags.streamMib,
    user: (isToken ? undefined : inUrl?.user) ?? (env.NATS_USER || undefined),
    password: inUrl?.password || env.NATS_PASSWORD || undefined,
    token: isToken ? inUrl?.user : env.NATS_TOKEN || undefined,
  };
};
