/** Polls for hosts that no redirect has named (README.md, "What clients add"). */
import { MemberDiscovery } from '../../../src/client/member-discovery.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import type { Message } from '../shared/messages.js';
import type { HostDirectory } from './directory.js';
import type { ClientEffects } from './options.js';

/** A key near the end of the key space, so that the reply lists few ranges. Only its roster is needed. */
const from = Uint8Array.of(0xff);

/** Keeps a client's list of hosts up to date. */
export class HostsWatch {
  readonly #directory: HostDirectory;
  readonly #effects: ClientEffects;
  readonly #discovery = new MemberDiscovery();
  readonly #left = new Set<EndPoint>();

  constructor(directory: HostDirectory, effects: ClientEffects) {
    this.#directory = directory;
    this.#effects = effects;
  }

  look(asksAll?: boolean): void {
    const known = this.#directory.addresses.filter((host) => !this.#left.has(host));
    this.#effects.send(this.#discovery.next(known, known, asksAll), { tag: 'statusRequest', nonce: 0, from });
  }

  /** Learns the roster in a status reply. */
  onStatus({ hosts }: Message<'status'>): void {
    this.#discovery.answered();
    // The socket of a replicated cluster reports the nodes of each group itself.
    const nodes = hosts.filter(({ address, standing }) => standing !== 'left' && groupNameOf(address) === undefined);
    this.#effects.listed?.(nodes);
    for (const { address, key, standing } of hosts) {
      if (standing === 'left') this.#left.add(address);
      else {
        if (key !== '') this.#effects.know?.(address, key);
        this.#directory.learn(address);
      }
    }
  }
}
