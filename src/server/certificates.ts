/** Keeps the TLS ports of this process in step with their files. */
import type { Renewed, TlsRenewal } from '../ports/tls-renewal.js';
import { E } from '../spec/prelude.js';
import type { Log } from '../system/monitoring/events.js';

/** The files are polled, because a file watcher misses the swapped symbolic links of Kubernetes and certbot. */
const pollMs = 1_000;

const reloads: (() => Promise<void>)[] = [];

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
  let last = Promise.resolve();
  const inTurn = (check: () => Promise<Renewed>): Promise<void> => {
    last = last.then(check).then(report);
    return last;
  };
  const timer: NodeJS.Timeout = setTimeout(
    () => void inTurn(() => renewal.poll()).then(() => timer.refresh()),
    pollMs,
  ).unref();
  reloads.push(() => inTurn(() => renewal.reload()));
};

/** Applies the files of every port at once. */
export const reloadCertificates = async (): Promise<void> => {
  await Promise.all(reloads.map((reload) => reload()));
};
