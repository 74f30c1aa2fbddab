/** Plausible bugs of WormSpace. The register bugs are in the protocol, so only the register's monitor sees them. */
import type { ExplorationPlant, Hunt, Patch, Plant } from '../../src/checks/index.js';

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const inFile =
  (name: string) =>
  (find: string, replace: string): Patch => ({ file: `systems/wormspace/${name}.js`, find, replace });

const protocol = {
  acceptor: inFile('protocol/acceptor'),
  chain: inFile('protocol/chain'),
  operations: inFile('protocol/operations'),
  proposer: inFile('protocol/proposer'),
  store: inFile('protocol/store'),
};

const host = {
  acceptor: inFile('host/acceptor'),
  host: inFile('host/host'),
  link: inFile('host/link'),
  proposer: inFile('host/proposer'),
  store: inFile('host/store'),
};

const paxos: Hunt = {
  runs: 150,
  steps: 1500,
  nodes: 3,
  clients: 3,
  faults: ['loss', 'delay', 'reorder', 'duplicate'],
  strengths: 1,
  systemOptions: { registers: 'paxos' },
};

const chain: Hunt = { ...paxos, systemOptions: { registers: 'chain' } };

interface RegisterBug {
  readonly id: string;
  readonly title: string;
  readonly seenIn: string;
  readonly protocol: readonly Patch[];
  /** The same bug in the host, for those that the simulator finds within a few seeds. */
  readonly host?: readonly Patch[];
  /** The model that finds it, and the number of calls that this takes. */
  readonly model: readonly [name: string, calls: number];
}

const halfWritten = 'return prepare(s, nonce, operation);';
const halfWrittenInHost = "else if (operation.call.op !== 'listen') operations.prepare(nonce, operation);";

const registerBugs: readonly RegisterBug[] = [
  {
    id: 'W1',
    title: 'a read of a half-written register says empty',
    seenIn: 'quorum reads without a repair',
    protocol: [protocol.proposer(halfWritten, "return finish(s, nonce, operation, { is: 'empty' });")],
    host: [
      host.proposer(
        halfWrittenInHost,
        "else if (operation.call.op !== 'listen') operations.finish(nonce, operation, { is: 'empty' });",
      ),
    ],
    model: ['wormspace', 3],
  },
  {
    id: 'W2',
    title: 'a read returns a half-written value without writing it back',
    seenIn: 'the reason for the second phase of ABD reads',
    protocol: [
      protocol.proposer(halfWritten, "return finish(s, nonce, operation, { is: 'written', value: votes[0].value });"),
    ],
    host: [
      host.proposer(
        halfWrittenInHost,
        `else if (operation.call.op !== 'listen')
          operations.finish(nonce, operation, { is: 'written', value: operation.replies.find((r) => r?.value).value });`,
      ),
    ],
    model: ['wormspace', 3],
  },
  {
    id: 'W3',
    title: 'recovery takes the value of the lowest ballot',
    seenIn: "Paxos's rule for choosing a value",
    protocol: [protocol.proposer('const highest = Math.max(', 'const highest = Math.min(')],
    model: ['wormspace', 3],
  },
  {
    id: 'W4',
    title: 'a second unsafe write, or a token that is used twice, replaces a vote',
    seenIn: 'classic Paxos acceptors, which assume one value for each ballot',
    protocol: [protocol.acceptor('ballot < promised || conflicts', 'ballot < promised')],
    host: [host.acceptor('promised > ballot || isSecondValue', 'promised > ballot')],
    model: ['tokens', 2],
  },
  {
    id: 'W5',
    title: 'a trim leaves no watermark',
    seenIn: 'deletes without tombstones',
    protocol: [protocol.store('store.segments), watermarks };', 'store.segments), watermarks: store.watermarks };')],
    host: [
      host.store(
        'if (!this.watermarks.raise(through)) return;',
        'const marks = new Watermarks(); marks.raise(through);',
      ),
      host.store('!this.watermarks.covers(segment)', '!marks.covers(segment)'),
    ],
    model: ['trim', 2],
  },
  {
    id: 'W6',
    title: "one server's watermark is reported as trimmed",
    seenIn: 'tombstones that are read without a repair',
    protocol: [
      protocol.proposer("enter(s, nonce, operation, 'drop')", "finish(s, nonce, operation, { is: 'trimmed' })"),
    ],
    model: ['trim', 3],
  },
  {
    id: 'W7',
    title: 'a write that races with a trim says trimmed',
    seenIn: 'an indefinite failure that is reported as definite',
    protocol: [protocol.operations("offered && result.is === 'trimmed'", 'false')],
    model: ['trim', 3],
  },
  {
    id: 'W8',
    title: "the chain's head answers reads by itself",
    seenIn: 'van Renesse and Schneider, OSDI 2004: only the tail may answer',
    protocol: [
      protocol.chain(
        'const askers = value === null',
        `if (message.value === null && !trimmed)
          return { state: s, sends: [to(s, source, { tag: 'reply', nonce, head: serverIndex(s, s.me), value, trimmed })] };
        const askers = value === null`,
      ),
    ],
    model: ['chain', 2],
  },
];

const hostBug = (id: string, title: string, hunt: Hunt, ...patches: readonly Patch[]): Plant => ({
  id,
  title,
  seenIn: 'a slip in host code',
  planted: 'host',
  checks: ['RC'],
  patches,
  hunt,
});

export const plants: readonly Plant[] = [
  ...registerBugs.flatMap(({ id, title, seenIn, ...patches }): readonly Plant[] =>
    patches.host === undefined
      ? []
      : [
          {
            id,
            title,
            seenIn,
            planted: 'protocol and host',
            checks: ['INV'],
            patches: [...patches.protocol, ...patches.host],
            hunt: paxos,
          },
        ],
  ),
  hostBug(
    'W9',
    "an acceptor ignores its segment's promise",
    paxos,
    host.acceptor('if (key !== ownerKeyOf(segment))', 'if (false)'),
  ),
  hostBug(
    'W10',
    "a trim keeps a segment's metadata register",
    paxos,
    host.store('let key = ownerKeyOf(segment);', 'let key = ownerKeyOf(segment) + 1;'),
  ),
  {
    ...hostBug(
      'W11',
      "the chain's head lets a second write replace a value",
      chain,
      host.link('cell?.value ?? request.value', 'request.value ?? cell?.value ?? null'),
    ),
    // The cluster of `--everywhere` uses Paxos.
    simulatedOnly: true,
  },
  {
    id: 'WC1',
    title: 'a host that receives few packets per step',
    seenIn: '',
    planted: 'host',
    checks: [],
    // Each step waits for a disk sync. At one packet per step, a reconfiguration's own messages overload the servers.
    patches: [host.host('const receiveMax = 256;', 'const receiveMax = 8;')],
    hunt: { runs: 10, steps: 1000 },
  },
  {
    id: 'W12',
    title: 'the client reports a call that timed out in the library as not executed',
    seenIn: 'folklore: a timeout that is taken for a failure',
    planted: 'client',
    checks: ['LIN'],
    patches: [
      {
        file: 'systems/wormspace/client/core.js',
        find: 'request.state.isOpen || request.state.wasUnknown',
        replace: 'request.state.wasUnknown',
      },
    ],
    hunt: defaults,
  },
];

const explored: Record<string, ExplorationPlant[]> = {};
for (const { id, title, seenIn, protocol: patches, model } of registerBugs) {
  const [name, bound] = model;
  explored[name] = [...(explored[name] ?? []), { id, title, seenIn, patches, size: 3, bound }];
}

/** The register bugs, by the model in which the model checker finds them. */
export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = explored;
