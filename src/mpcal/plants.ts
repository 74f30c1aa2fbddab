/** Bugs planted in the code generator, the scheduler and the resources. They apply to any deployed spec. */
import type { Hunt, Patch, Plant } from '../checks/plants/plant.js';

/** A plant that only a deployment section with these words can show. */
export interface CompilerPlant extends Plant {
  readonly needs: readonly string[];
}

const hunt: Hunt = { runs: 30, steps: 300, faults: ['loss', 'duplicate', 'delay', 'reorder'] };

const seenIn = 'the trusted base of PGo (Hackett et al., ASPLOS 2023)';

const patch = (file: string, find: string, replace: string): Patch => ({ file: `src/mpcal/${file}.js`, find, replace });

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
