/** Short names for the addresses of simulated and explored clusters: n1, n2 for nodes, and c1, c2 for clients. */
import { stranger } from '../../../checks/simulator/users/environment.js';
import { bootSource } from '../../../spec/boot.js';

const address = /(\\?"|)\b(\d+\.\d+\.\d+\.\d+:\d+)\1/g;

const nodeNumber = (endPoint: string): number => Number(/^10\.0\.0\.(\d+):7000$/.exec(endPoint)?.[1] ?? 0);

/** Replaces the addresses in a text. An address has the same name in all calls. */
export type Shorten = (text: string) => string;

/** `10.0.0.N:7000` is `nN`. Other `hosts` get the next numbers, and clients are numbered as they appear. */
export const shortNames = (hosts: readonly string[] = []): Shorten => {
  const last = Math.max(0, ...hosts.map(nodeNumber));
  const names = new Map<string, string>([
    [stranger, 'intruder'],
    [bootSource, 'runtime'],
    ...hosts.filter((host) => nodeNumber(host) === 0).map((host, i) => [host, `n${last + i + 1}`] as const),
  ]);
  let clients = 0;
  return (text) =>
    text.replace(address, (whole, _, endPoint: string) => {
      if (nodeNumber(endPoint) > 0) return `n${nodeNumber(endPoint)}`;
      if (!names.has(endPoint) && endPoint.startsWith('10.')) names.set(endPoint, `c${++clients}`);
      return names.get(endPoint) ?? whole;
    });
};

/** Replaces only the addresses of nodes, whose names do not depend on the order in which they appear. */
export const shortNodeNames: Shorten = (text) =>
  text.replace(address, (whole, _, endPoint: string) =>
    nodeNumber(endPoint) > 0 ? `n${nodeNumber(endPoint)}` : whole,
  );
