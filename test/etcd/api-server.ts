/** Kubernetes's API server on loopback. */
import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Bench } from '../cli/command-line.js';
import { tcpPorts } from './processes.js';

/** Starts an API server on the store at `etcdPort`, and returns a `kubectl` that knows only that server. */
export const startApiServer = async (bench: Bench, etcdPort: number, flags = '') => {
  const [port] = await tcpPorts(1);
  const signer = join(bench.folder, 'signer');
  expect((await bench.run('config', 'new', 'signer', '--dir', signer, 'a=localhost')).code).toBe(0);
  const pem = join(signer, 'a');
  const words = `--etcd-servers=http://127.0.0.1:${etcdPort} --bind-address=127.0.0.1 --secure-port=${port}
    --advertise-address=127.0.0.1 --endpoint-reconciler-type=none
    --tls-cert-file=${pem}-cert.pem --tls-private-key-file=${pem}-key.pem
    --token-auth-file=${bench.file('tokens', 'test,test,1,system:masters\n')} --service-account-issuer=test
    --service-account-key-file=${pem}-cert.pem --service-account-signing-key-file=${pem}-key.pem ${flags}`;
  const child = spawn('kube-apiserver', words.trim().split(/\s+/), { cwd: bench.folder, stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  const server = [
    `--kubeconfig=${bench.file('kubeconfig', '')}`,
    `--cache-dir=${join(bench.folder, 'cache')}`,
    `--server=https://127.0.0.1:${port}`,
    `--certificate-authority=${join(signer, 'ca.pem')}`,
    '--token=test',
  ];
  const kubectl = (command: string, input = '') =>
    spawnSync('kubectl', [...server, ...command.split(' ')], {
      cwd: bench.folder,
      encoding: 'utf8',
      input,
      maxBuffer: 2 ** 26,
    });
  await expect.poll(() => kubectl('get --raw /readyz').stdout, { timeout: 120_000, interval: 2000 }).toBe('ok');
  return kubectl;
};
