/** Keeps the TLS ports of this process in step with their files. */
import type { Renewed, TlsRenewal } from '../../network/ports/tls-renewal.js';
import { E } from '../../spec/prelude.js';
import type { Log } from '../../tools/status/events.js';

/** The files are polled, because a file watcher misses the swapped symbolic links of Kubernetes and certbot. */
const pollMs = 1_000;

/** The state of one port's TLS files after a reload. */
export interface ReloadedPort {
  readonly port: string;
  /** Whether it has applied new files since the previous reload. The poll may have been first to see them. */
  readonly isRenewed: boolean;
  /** Why it keeps its previous files. */
  readonly problem: string | undefined;
}

const reloads: (() => Promise<ReloadedPort>)[] = [];

/** Applies changed files to the port of this name from now on. */
export const followCertificate = (port: string, renewal: TlsRenewal, log: Log): void => {
  const report = (outcome: Renewed): void => {
    if (outcome === undefined) return;
    if (E.isLeft(outcome))
      log('warn', 'tls', { message: `the ${port} port keeps its previous TLS files: ${outcome.left}` });
    else
      log('info', 'tls', {
        message: `the ${port} port reloaded its TLS files; its certificate is valid until ${outcome.right}`,
      });
  };
  // One at a time, so that an older file cannot overwrite a newer one.
  let last = Promise.resolve<Renewed>(undefined);
  const inTurn = (check: () => Promise<Renewed>): Promise<Renewed> => {
    last = last.then(check).then((outcome) => {
      report(outcome);
      return outcome;
    });
    return last;
  };
  const timer: NodeJS.Timeout = setTimeout(
    () => void inTurn(() => renewal.poll()).then(() => timer.refresh()),
    pollMs,
  ).unref();
  let atLastReload = renewal.inUse;
  reloads.push(async () => {
    const outcome = await inTurn(() => renewal.reload());
    const isRenewed = renewal.inUse !== atLastReload;
    atLastReload = renewal.inUse;
    return { port, isRenewed, problem: outcome !== undefined && E.isLeft(outcome) ? outcome.left : undefined };
  });
};

/** Applies the files of every port at once. */
export const reloadCertificates = (): Promise<readonly ReloadedPort[]> =>
  Promise.all(reloads.map((reload) => reload()));
