/** A node's side of the reports. It serves pages, and controls access to users' data. */
import type { ControlTransport } from '../../../node/bootstrap/control-channel.js';
import { addressOf, type EndPoint, isLoopback } from '../../../spec/endpoint.js';
import type { ClusterConfig } from '../../config/cluster-file.js';
import { type Cursor, encodeReportMessage, pageBytes, pagesMax, reportMessageIn } from './report-messages.js';

/** Returns a node's report as JSON. */
export type ReportSource = (cursor: Cursor, withUserData: boolean) => string;

/** The part of a transport that a `ReportServer` needs. */
export interface ReportTransport extends Pick<ControlTransport, 'sendAside'> {
  keyHeardFrom(source: EndPoint): string | undefined;
}

/** The addresses and keys that determine a reader's access. */
export interface Readers extends Pick<ClusterConfig, 'nodes' | 'administrators' | 'keys'> {
  /** The current nodes, including those that joined after the configuration was read. */
  readonly members?: () => readonly EndPoint[];
  /** As in `Transport`. */
  readonly resolvesTo?: (host: string, address: string) => boolean | undefined;
}

/** Whether `source` is on the machine of a node or an administrator; `undefined` while their names are resolved. */
export const isTrustedMachine = (
  { nodes, administrators = [], members, resolvesTo = () => false }: Readers,
  source: EndPoint,
): boolean | undefined => {
  const machine = addressOf(source);
  if (isLoopback(machine)) return true;
  const hosts = [...nodes.map(({ address }) => address), ...administrators, ...(members?.() ?? [])].map(addressOf);
  let isResolving = false;
  for (const host of new Set(hosts)) {
    const matches = host === machine || resolvesTo(host, machine);
    if (matches === true) return true;
    isResolving ||= matches === undefined;
  }
  return isResolving ? undefined : false;
};

/**
 * The judge's evidence can quote any part of the state, and an application may let its clients read only some of it.
 * So a client's key is not enough. Without keys, a node trusts source addresses here as it does everywhere else.
 */
export const maySeeUserData = (readers: Readers, source: EndPoint, key?: string): boolean => {
  const { keys } = readers;
  if (keys !== undefined)
    return key !== undefined && (keys.administrators.keys.has(key) || [...keys.members.values()].includes(key));
  return isTrustedMachine(readers, source) === true;
};

/** Reports whose later pages can still be requested. */
const preparedMax = 64;

/** Answers monitoring tools. */
export class ReportServer {
  readonly #transport: ReportTransport;
  readonly #readers: () => Readers;
  readonly #source: ReportSource | undefined;
  readonly #prepared = new Map<string, Buffer>();

  /** Without a `source`, requests are dropped. */
  constructor(transport: ReportTransport, readers: () => Readers, source: ReportSource | undefined) {
    this.#transport = transport;
    this.#readers = readers;
    this.#source = source;
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not about reports. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const request = reportMessageIn(bytes);
    if (request === undefined) return false;
    if (request.tag !== 'request' || request.padding.length < pageBytes || this.#source === undefined) return true;
    const { nonce, page, wantsUserData } = request;
    const withUserData = wantsUserData && maySeeUserData(this.#readers(), source, this.#transport.keyHeardFrom(source));
    // The right is part of the name: another key at the same address must not fetch an administrator's pages.
    const name = `${source} ${nonce} ${withUserData}`;
    if (page === 0 && !this.#prepared.has(name)) this.#keep(name, Buffer.from(this.#source(request, withUserData)));
    const report = this.#prepared.get(name);
    const pages = Math.ceil((report?.length ?? 0) / pageBytes);
    if (report === undefined || page >= pages || pages > pagesMax) return true;
    const part = report.subarray(page * pageBytes, (page + 1) * pageBytes);
    this.#transport.sendAside(source, encodeReportMessage({ tag: 'page', nonce, page, pages, bytes: part }));
    return true;
  }

  #keep(name: string, report: Buffer): void {
    this.#prepared.set(name, report);
    const [oldest] = this.#prepared.keys();
    if (oldest !== undefined && this.#prepared.size > preparedMax) this.#prepared.delete(oldest);
  }
}
