/** The parts that every transformer of a state machine shares: its version, and a request language for raw bytes. */

import { isUtf8 } from 'node:buffer';
import { checkedBy } from '../../../checks/simulator/users/asking-users.js';
import { pureApply } from '../../../protocol/purity/machine.js';
import { unlessInMemory } from '../../../protocol/purity/pure.js';
import type { ClusterModel, Tagged } from '../../../refinement/cluster/cluster.js';
import { type AnyService, isService, type ServiceOver } from '../../../services/api.js';
import { assertNeedsNoEngine, definitionOf } from '../../../services/definition.js';
import { fromJson } from '../../../services/language.js';
import { bytesOf, machineOf, requestIn, textOf } from '../../../services/machine.js';
import { ModuleFault } from '../../../services/modules/modules.js';
import { exampleLines } from '../../../services/workload.js';
import { E } from '../../../spec/prelude.js';
import { versionSource } from '../../../spec/version-source.js';
import { type AskArguments, askedOf, wordsOf } from '../../clients/ask-words.js';
import type { ClientParts } from '../../clients/asked-system.js';
import { serviceInvariants, tagOf, workloadOf } from '../../clients/service-clients.js';
import { positionModelOf } from '../../clients/service-model.js';
import type { StateMachine } from '../state-machine.js';
import { type LimitedMachine, type MachineRequest, machineLimits, plainLimits } from './limits.js';

/** `position` counts the executed requests, from 1. */
interface MachineReply {
  readonly seqno: number;
  readonly body: Uint8Array;
  readonly position: number;
}

interface MachineParts<A, M extends Tagged> {
  /** The given state machine, or the one that executes the given service. */
  readonly machine: LimitedMachine<A>;
  readonly api?: AnyService;
  /** Adds the checks of a service to the system's `cluster` part. */
  readonly checked: <S, G, Spec, Step>(model: ClusterModel<S, M, G, Spec, Step>) => ClusterModel<S, M, G, Spec, Step>;
  readonly agreed: () => Readonly<Record<string, string>>;
  readonly asks: readonly string[];
  readonly askArguments: AskArguments;
  /** The `clients` part, without its nodes. */
  readonly words: Omit<ClientParts<M>, 'targets' | 'redirect'>;
}

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const askFor = (request: string | Uint8Array): string =>
  askedOf(typeof request === 'string' ? ['request', request] : ['request-hex', hexOf(request)]);

const requestOf = (asked: string, seqno: number): MachineRequest => {
  const [name, ...words] = wordsOf(asked);
  const text = words.join(' ');
  if (name === 'request-hex' && !/^([0-9a-f]{2})*$/i.test(text)) throw new RangeError(`"${text}" is not hexadecimal`);
  return { tag: 'request', seqno, body: new Uint8Array(Buffer.from(text, name === 'request-hex' ? 'hex' : 'utf8')) };
};

/** Text as it is, and other bytes in hexadecimal. */
const shown = (bytes: Uint8Array): string => {
  const text = Buffer.from(bytes).toString();
  return isUtf8(bytes) && !/[^\P{Cc}\n\t]/u.test(text) ? text : `0x${hexOf(bytes)}`;
};

const assertMachine = (transformer: string, machine: Partial<StateMachine<unknown>> | undefined): void => {
  if (typeof machine === 'object' && machine !== null && 'parts' in machine)
    throw new ModuleFault(
      `${transformer} needs a state machine, but ${machine.name} is a system: pass an object with name, initial and apply`,
    );
  if (typeof machine?.name !== 'string' || machine.initial === undefined || typeof machine.apply !== 'function')
    throw new ModuleFault(`${transformer} needs a state machine: pass an object with name, initial and apply`);
};

/** `machine`, whose `apply` throws if a restart could not replay it. */
const checkedMachine = <A>(machine: StateMachine<A>): LimitedMachine<A> => {
  const { name, initial } = machine;
  // A service answers a write to its state with an error, which logs already hold.
  const checked = pureApply(machine, undefined, 'api' in machine && isService(machine.api) ? 'refuse' : 'warn');
  const own = { ...machine, name, initial, apply: unlessInMemory(checked, machine.apply.bind(machine)) };
  return { ...own, serviceLimits: plainLimits(own) };
};

/** `raw`, with the requests and the checks of a service. */
const withService = <A, M extends Tagged>(
  raw: MachineParts<A, M | MachineRequest>,
  api: AnyService,
  replyIn: (message: M | MachineRequest) => MachineReply | undefined,
): MachineParts<A, M | MachineRequest> => {
  const service = definitionOf(api);
  const { language } = service;
  const valueIn = (message: M | MachineRequest): unknown => {
    const reply = replyIn(message);
    return reply && fromJson(textOf(reply.body));
  };
  return {
    ...raw,
    machine: { ...raw.machine, serviceLimits: machineLimits(service, raw.machine) },
    api,
    checked: (model) => ({ ...model, invariants: [...serviceInvariants(service, valueIn), ...model.invariants] }),
    asks: exampleLines(service),
    askArguments: language.askArguments,
    words: {
      ...raw.words,
      request: (line, seqno) => ({ tag: 'request', seqno, body: bytesOf(language.lineOf(language.parse(line))) }),
      answer: (line, seqno, message) =>
        replyIn(message)?.seqno === seqno ? language.resultOf(tagOf(line), valueIn(message)) : undefined,
      call: ({ source, message }) => {
        if (message.tag !== 'request' || source === versionSource) return undefined;
        const request = requestIn(language, (message as MachineRequest).body);
        // An invalid request is refused, but it still takes a position.
        return E.isLeft(request) ? { op: '', args: [] } : language.callOf(request.right);
      },
      workload: workloadOf(service),
      ...checkedBy(positionModelOf(service)),
    },
  };
};

/**
 * The parts of a system that replicates `given`. Clients send the requests of a service, or `request TEXT` and
 * `request-hex HEX` to a state machine. `replyIn` recognizes the system's replies. Throws a `ModuleFault` that names
 * `transformer` if `given` is neither.
 */
export const stateMachineParts = <A, M extends { readonly tag: string }>(
  transformer: string,
  given: StateMachine<A> | ServiceOver<A>,
  replyIn: (message: M | MachineRequest) => MachineReply | undefined,
): MachineParts<A, M | MachineRequest> => {
  if (isService(given)) {
    assertNeedsNoEngine(definitionOf(given), `${transformer}(api)`);
    return withService(stateMachineParts<A, M>(transformer, machineOf<A>(given), replyIn), given, replyIn);
  }
  const machine = given;
  assertMachine(transformer, machine as StateMachine<unknown>);
  const reading =
    <R>(read: (reply: MachineReply) => R) =>
    (_: string, seqno: number, message: M | MachineRequest): R | undefined => {
      const reply = replyIn(message);
      return reply?.seqno === seqno ? read(reply) : undefined;
    };
  return {
    machine: machine.unchecked === true ? machine : checkedMachine(machine),
    checked: (model) => model,
    agreed: () => ({ 'version of the state machine': String(machine.version ?? 1) }),
    asks: (machine.requests?.length ? machine.requests : ['']).map(askFor),
    askArguments: { request: ['TEXT...'], 'request-hex': ['HEX'] },
    words: {
      request: requestOf,
      answer: reading(({ body }) => shown(body)),
      // The spec checks each reply against its position. That leaves the positions, which must behave like a counter.
      model: 'counter',
      recorded: reading(({ position }) => position),
      call: ({ source, message }) =>
        message.tag === 'request' && source !== versionSource ? { op: 'increment', args: [] } : undefined,
    },
  };
};
