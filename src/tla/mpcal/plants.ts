/** Bugs planted in the code generator, the scheduler and the resources. They apply to any deployed spec. */
import type { Hunt, Patch, Plant } from '../../checks/plants/plant.js';

/** A plant that only a deployment section with these words can show. */
export interface CompilerPlant extends Plant {
  readonly needs: readonly string[];
}

const hunt: Hunt = { runs: 30, steps: 300, faults: ['loss', 'duplicate', 'delay', 'reorder'] };

const seenIn = 'the trusted base of PGo (Hackett et al., ASPLOS 2023)';

const patch = (file: string, find: string, replace: string): Patch => ({
  file: `src/tla/mpcal/${file}.js`,
  find,
  replace,
});

/** A bug of the host alone, which the judge of the node must refuse. */
const inHost = (id: string, title: string, needs: readonly string[], ...patches: Patch[]): CompilerPlant => ({
  id,
  title,
  seenIn,
  planted: 'host',
  checks: ['RC', 'HOST'],
  needs,
  patches,
  hunt,
});

const statements = 'host/generator/statements';
const mailbox = 'resources/mailbox/host';
const channel = 'resources/channel/host';
const clients = 'resources/clients/host';
const detector = 'resources/detector/host';
const crdt = 'resources/crdt/host';
const shared = 'resources/two-phase/host';

/** A bug that host and model share, which only an invariant about all nodes can show. */
const inBoth = (id: string, title: string, needs: readonly string[], ...patches: Patch[]): CompilerPlant => ({
  ...inHost(id, title, needs, ...patches),
  planted: 'protocol and host',
  checks: ['INV'],
  simulatedOnly: true,
});

export const plants: readonly CompilerPlant[] = [
  inHost(
    'G1',
    'the generated code ignores await',
    [],
    patch(statements, "case 'await':", "case 'await': return []; case '':"),
  ),
  inHost(
    'G2',
    'the generated code swaps the branches of either',
    [],
    patch(statements, 'const arms = blocks.flatMap(', 'const arms = blocks.toReversed().flatMap('),
  ),
  inHost(
    'G3',
    'the generated code subtracts instead of adding',
    [],
    patch(
      'host/generator/expressions',
      'this.call(expr.name, ...args())',
      "this.call(expr.name === 'add' ? 'subtract' : expr.name, ...args())",
    ),
  ),
  inHost(
    'G4',
    'the generated code leaves out an assignment to a part of a variable',
    [],
    patch(
      statements,
      'return [this.#store(statement, names)];',
      'return statement.path.length > 0 ? [] : [this.#store(statement, names)];',
    ),
  ),
  inHost(
    'A1',
    'a write to a variable survives an abort',
    ['variable'],
    patch(
      'host/process',
      'this.#resources.sends.length = 0;',
      'this.#resources.sends.length = 0; Object.assign(variables, this.variables);',
    ),
    patch(
      'host/node',
      'this.#effects++; this.#actionsLeft = stepActionsMax;',
      'this.#effects++; this.#actionsLeft = stepActionsMax; this.variables = { ...this.variables };',
    ),
  ),
  inHost('A2', 'a send survives an abort', ['mailbox'], patch('host/process', 'this.#resources.sends.length = 0;', '')),
  inHost(
    'M1',
    'a mailbox reorders messages',
    ['mailbox'],
    patch(mailbox, 'const message = box.shift();', 'const message = box.pop();'),
  ),
  inHost(
    'M2',
    'a mailbox repeats a message whose packet is duplicated',
    ['mailbox'],
    patch(
      mailbox,
      'if (isNew) this.#onNew(link, envelope);',
      'if (isNew) this.#onNew(link, envelope); else this.#deliver(envelope);',
    ),
  ),
  inHost(
    'M3',
    'a mailbox loses a message that an aborted attempt has read',
    ['mailbox'],
    patch(mailbox, 'box.unshift(message)', 'undefined'),
  ),
  inHost(
    'M4',
    'a length counts one message too few',
    ['length'],
    patch(mailbox, 'Math.min(box.length, this.#settings', 'Math.min(Math.max(0, box.length - 1), this.#settings'),
  ),
  inHost(
    'M5',
    'a mailbox forgets unacknowledged messages instead of resending them',
    ['mailbox'],
    patch(mailbox, 'link.unacknowledged.slice(0, resendCountMax)', 'link.unacknowledged.splice(0).slice(0, 0)'),
  ),
  inHost('C1', 'a channel reorders items', ['channel'], patch(channel, 'queue.push(item);', 'queue.unshift(item);')),
  inHost(
    'C2',
    'a write to a channel survives an abort',
    ['channel'],
    patch(channel, 'this.#undo.add(() => queue.pop());', 'this.#undo.add(() => undefined);'),
  ),
  inHost(
    'I1',
    'an input loses a request that an aborted attempt has read',
    ['input'],
    patch(clients, 'this.#queue.unshift(request)', 'undefined'),
  ),
  inHost(
    'O1',
    'an output answers the wrong request',
    ['output'],
    patch(clients, 'addressed.client, addressed.seqno,', 'addressed.client, addressed.seqno + 1,'),
  ),
  inHost(
    'T1',
    'a timer that has expired is not restarted',
    ['timer'],
    patch('resources/timer/host', 'this.#restarted.add(key); return true;', 'return true;'),
  ),
  inHost('T2', 'a ticker yields an item twice', ['ticker'], patch('resources/ticker/host', 'queue.slice(1)', 'queue')),
  inHost(
    'F1',
    'a heartbeat does not end a suspicion or postpone one',
    ['detector'],
    patch(
      detector,
      'this.#wronglySuspected = node; this.#deadlines[node - 1] = this.#io.nowMs + this.#settings.timeoutMs;',
      'this.#wronglySuspected = node;',
    ),
  ),
  inHost(
    'F2',
    'the leader oracle names the last candidate instead of the first',
    ['leader'],
    patch(detector, 'candidates.find(', 'candidates.findLast('),
  ),
  {
    ...inHost(
      'P1',
      'a restart resets the persistent variables',
      ['persistent'],
      patch('refinement', 'host.variables = state.variables;', ''),
    ),
    checks: ['RC', 'DUR'],
    simulatedOnly: true,
    hunt: { ...hunt, faults: ['restart'], strengths: { restart: 1 } },
  },
  inHost(
    'R1',
    'a counter merges by adding, so repeated gossip counts twice',
    ['counter'],
    patch(
      crdt,
      'for (const [key, counts] of rows) this.#raise(key, counts);',
      'for (const [key, counts] of rows) this.#raise(key, this.#settings.isSet ? counts : this.#countsOf(key).map((own, i) => own + counts[i]));',
    ),
  ),
  inHost(
    'R2',
    'a removal from a set also cancels additions that it has not seen',
    ['set'],
    patch(crdt, 'counts.copyWithin(writers.length, 0, writers.length);', 'counts.fill(1_000, writers.length);'),
  ),
  inBoth(
    'R3',
    'gossip leaves out a change, and is acknowledged in full',
    ['set'],
    patch('resources/crdt/settings', '...rows.map(([key, counts]) =>', '...rows.slice(-1).map(([key, counts]) =>'),
  ),
  inHost(
    'S1',
    'a replica of a shared variable is read after its vote, when it may be stale',
    ['shared'],
    patch(shared, 'if (this.#votedFor !== 0) return undefined;', ''),
  ),
  inHost(
    'S2',
    'a commit of shared variables carries only the last write',
    ['shared'],
    patch(shared, '[...this.#writes, write]', '[write]'),
  ),
  inBoth(
    'S3',
    'a node writes shared variables with only one vote',
    ['shared'],
    patch(
      shared,
      'this.#missing.delete(node);',
      "this.#missing.delete(node); if (this.#phase === 'preparing') this.#missing.clear();",
    ),
    patch(
      'resources/two-phase/protocol',
      '(other) => other !== node',
      "(other) => other !== node && state.phase !== 'preparing'",
    ),
  ),
  inHost(
    'U1',
    "a user's resource yields a value that its macro cannot",
    ['files'],
    patch('resources/external/kind', 'connection.read ? connection.read(access) :', 'connection.read ? 42 :'),
  ),
  {
    id: 'M6',
    title: 'host and model of a FIFO mailbox both deliver packets in the order of arrival',
    seenIn,
    planted: 'settings of both',
    checks: ['INV', 'HOST'],
    simulatedOnly: true,
    needs: ['fifo'],
    patches: [
      patch('resources/mailbox/settings', "options.choice('delivery', ['fifo', 'unordered', 'lossy'])", "'unordered'"),
    ],
    hunt,
  },
  {
    ...inHost(
      'K1',
      'the processes get shorter turns',
      [],
      patch('host/node', 'const turnLabelsMax = 1024;', 'const turnLabelsMax = 70;'),
    ),
    checks: [],
    hunt: { ...hunt, runs: 2 },
  },
];
