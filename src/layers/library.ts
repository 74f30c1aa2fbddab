/** Judged client libraries: a system's host code and its judge inside a program that is no member of the cluster. */
import { randomInt } from 'node:crypto';
import { openClientSocket } from '../client/session-port.js';
import { RunningNode } from '../host/node.js';
import type { ActionTypes } from '../refinement/definition.js';
import { HostJudge, traceBytesMax, traceStepsMax } from '../refinement/host/host-judge.js';
import type { SystemTypes } from '../refinement/system-types.js';
import { bootSource, seedMax } from '../spec/boot.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { libraryCaller } from '../spec/library.js';
import { E } from '../spec/prelude.js';
import { type ClusterConfig, clientSocketFor } from '../system/cluster-file/cluster-file.js';
import type { TypedSystem } from '../system/define-system.js';

/** What a program tells `openLibrary`. */
export interface LibraryOptions<M> {
  /** Called with each message that the host code sends to `libraryCaller`, after its step has passed the judge. */
  readonly onMessage: (message: M) => void;
  /**
   * Called when the judge refuses a step. Nothing of that step was sent, and the library has stopped. By default, the
   * violation becomes a warning of the process.
   */
  readonly onViolation?: (violation: Violation) => void;
}

/** A running library. It has no disk, so a new one starts with a new address and a new boot seed. */
export interface Library<M> {
  readonly me: EndPoint;
  /** The source of the packets that `send` delivers. */
  readonly caller: EndPoint;
  readonly stepsChecked: number;
  /** Delivers `message` to the host code. False if the library has stopped or its inbox is full. Throws if invalid. */
  send(message: M): boolean;
  /** Stops the library and closes its socket. May be called again. */
  close(): Promise<void>;
}

const warn = ({ code, rule, evidence }: Violation): void =>
  process.emitWarning(`a library stopped after the violation ${code} (${rule}): ${JSON.stringify(evidence)}`);

/** Starts the host code of `system` as a client of the cluster `config`. `Left`: why it cannot, in one sentence. */
export const openLibrary = async <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  config: ClusterConfig,
  { onMessage, onViolation = warn }: LibraryOptions<T['message']>,
): Promise<E.Either<string, Library<T['message']>>> => {
  const { name, parts } = system;
  if (parts.libraries === undefined) return E.left(`${name} has no "libraries" part, so its code runs only on nodes`);
  if (parts.uses !== undefined) return E.left(`${name} uses ${parts.uses.name}: open the library of its stack`);
  if (config.system !== name)
    return E.left(`the configuration is for ${config.system}, but the library is for ${name}`);
  const definition = await system.definition();
  const [forHost, forJudge] = [
    await definition.constantsFor(config, 'host'),
    await definition.constantsFor(config, 'judge'),
  ];
  if (E.isLeft(forHost)) return E.left(forHost.left.join('; '));
  if (E.isLeft(forJudge)) return E.left(forJudge.left.join('; '));
  const { codec, protocol } = definition.refinement;
  const socket = { ...clientSocketFor(config), inboxMessagesMax: config.network.inboxMessagesMax };
  const opened = await openClientSocket(parts.wireName ?? name, codec, socket);
  if (E.isLeft(opened)) return opened;
  const transport = opened.right;
  const { me } = transport;
  const host = definition.createHost(forHost.right, me);
  const judge = new HostJudge(
    definition.refinement,
    forJudge.right,
    me,
    'changed',
    definition.service?.(forJudge.right),
  );
  const init = judge.compareAll(host);
  if (E.isLeft(init)) {
    await transport.close();
    return E.left(
      `the first state of the host code of ${name} is not its protocol's: ${JSON.stringify(init.left.evidence)}`,
    );
  }
  const boot = protocol.boot?.(randomInt(seedMax + 1));
  if (boot !== undefined)
    transport.inbox.putBack({ packet: { source: bootSource, target: me, message: boot }, bytes: codec.encode(boot) });
  const node = new RunningNode<T['message'], T['action']>(
    {
      host,
      me,
      codec,
      ghost: true,
      judge: (record) => judge.judge(record, host),
      journalStepsMax: traceStepsMax,
      journalBytesMax: traceBytesMax,
      onViolation,
    },
    transport,
  );
  const door = node.openDoor(libraryCaller, (messages) => {
    for (const bytes of messages) {
      const message = codec.decode(bytes);
      if (E.isRight(message)) onMessage(message.right);
    }
  });
  return E.right({
    me,
    caller: libraryCaller,
    get stepsChecked() {
      return judge.stepsChecked;
    },
    send: (message) => {
      // The host gets a copy, so that the program may reuse its buffers.
      const bytes = codec.encode(message);
      const copy = codec.decode(bytes);
      if (E.isLeft(copy)) throw new TypeError(copy.left);
      return !node.stopped && door.put(copy.right, bytes);
    },
    close: () => node.close(),
  });
};
