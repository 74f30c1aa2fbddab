/**
 * Preloaded (`node --import`) into the nodes of `ironkeel dev` and the demo, to partition them without privileges. A
 * node drops what it would send across the partition. Clients and the dashboard still reach every node.
 */
import { readFileSync, watchFile } from 'node:fs';
import { Sockets } from '../../network/sockets.js';

/** The content of the file that the query of this module's URL names. Both fields are lists of ports. */
export interface Partition {
  readonly members: readonly number[];
  /** Each of these is cut off from all other members. */
  readonly isolated: readonly number[];
}

const file = new URL(import.meta.url).searchParams.get('file') as string;

const read = (): Partition => {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Partition;
  } catch {
    // The file exists only from the first partition until the command ends.
    return { members: [], isolated: [] };
  }
};

let partition = read();
watchFile(file, { interval: 100, persistent: false }, () => {
  partition = read();
});

const { send } = Sockets.prototype;
Sockets.prototype.send = function (this: Sockets, datagram, port, address): void {
  const { members, isolated } = partition;
  const own = this.bound[0]?.port ?? 0;
  const isCut = members.includes(own) && members.includes(port) && (isolated.includes(own) || isolated.includes(port));
  if (!isCut) send.call(this, datagram, port, address);
};
