/** Judged client libraries: a system's host code and its judge inside a program that is no member of the cluster. */
import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { openClientSocket } from '../../client/session-port.js';
import { type LocalDoor, RunningNode } from '../../host/bare-node.js';
import type { Codec } from '../../network/codec/codec.js';
import type { Transport } from '../../network/transport.js';
import { clusterSettingsOf } from '../../operations/admin/cluster-settings.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import type { ActionTypes, SystemDefinition } from '../../refinement/definition.js';
import { HostJudge, traceBytesMax, traceStepsMax } from '../../refinement/host/host-judge.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { bootSource, seedMax } from '../../spec/boot.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { libraryCaller } from '../../spec/library.js';
import { E } from '../../spec/prelude.js';
import type { TypedSystem } from '../define-system.js';
import { clusterAgrees } from './agreement.js';

/** What a program tells `openLibrary`. */
export interface LibraryOptions<M> {
  /** Called with each message that the host code sends to `libraryCaller`, after its step has passed the judge. */
  readonly onMessage: (message: M) => void;
  /**
   * Called when the library has stopped: the judge refused a step, of which nothing was sent, or the first node to
   * reply has another configuration. By default, the violation becomes a warning of the process.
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

/** The messages that may wait for the confirmation of the configuration. */
const heldMax = 4096;

const socketRetryMs = 500;

/** The evidence may quote stored data, and a warning ends up in the program's log. */
const warn = ({ code, rule }: Violation): void =>
  process.emitWarning(`a library stopped after the violation ${code} (${rule}); pass onViolation to see the evidence`);

const differs: Violation = {
  code: 'CONFIGURATION_DIFFERS',
  rule: "the library's configuration differs from the cluster's in its nodes or parameters; use the cluster's file",
  evidence: {},
};

/** Starts host and judge on `transport`, and closes it if the host's first state is wrong. */
const started = async <T extends ActionTypes>(
  definition: SystemDefinition<T>,
  constants: { readonly host: T['constants']; readonly judge: T['constants'] },
  transport: Transport<T['message']>,
  onViolation: (violation: Violation) => void,
) => {
  const { refinement, name } = definition;
  const { codec, protocol } = refinement;
  const { me } = transport;
  const host = definition.createHost(constants.host, me);
  const judge = new HostJudge(refinement, constants.judge, me, 'changed', definition.service?.(constants.judge));
  const init = judge.compareAll(host);
  if (E.isLeft(init)) {
    await transport.close();
    return E.left(
      `the host code of ${name} does not start in its protocol's state: ${JSON.stringify(init.left.evidence)}`,
    );
  }
  const boot = protocol.boot?.(randomInt(seedMax + 1));
  if (boot !== undefined)
    transport.inbox.putBack({ packet: { source: bootSource, target: me, message: boot }, bytes: codec.encode(boot) });
  const limits = { journalStepsMax: traceStepsMax, journalBytesMax: traceBytesMax };
  const node = new RunningNode<T['message'], T['action']>(
    { ...limits, host, me, codec, ghost: true, judge: (record) => judge.judge(record, host), onViolation },
    transport,
  );
  return E.right({ node, judge });
};

class RunningLibrary<M, W> implements Library<M> {
  readonly me: EndPoint;
  readonly caller = libraryCaller;
  readonly #node: RunningNode<M, W>;
  readonly #judge: { readonly stepsChecked: number };
  readonly #codec: Codec<M>;
  readonly #door: LocalDoor<M>;
  /** The program's messages, until a node has confirmed the configuration. */
  #held: (readonly [M, Uint8Array])[] | undefined = [];

  constructor(
    node: RunningNode<M, W>,
    judge: { readonly stepsChecked: number },
    codec: Codec<M>,
    onMessage: (message: M) => void,
  ) {
    this.me = node.me;
    this.#node = node;
    this.#judge = judge;
    this.#codec = codec;
    this.#door = node.openDoor(libraryCaller, (messages) => {
      for (const bytes of messages) {
        const message = codec.decode(bytes);
        if (E.isRight(message)) onMessage(message.right);
      }
    });
  }

  get stepsChecked(): number {
    return this.#judge.stepsChecked;
  }

  send(message: M): boolean {
    // The host gets a copy, so that the program may reuse its buffers.
    const bytes = this.#codec.encode(message);
    const copy = this.#codec.decode(bytes);
    if (E.isLeft(copy)) throw new TypeError(copy.left);
    if (this.#node.stopped) return false;
    if (this.#held === undefined) return this.#door.put(copy.right, bytes);
    return this.#held.length < heldMax && this.#held.push([copy.right, bytes]) > 0;
  }

  /** Asks until a node replies, starting from the answer `first`. Then delivers the held messages, or stops. */
  async confirm(
    first: boolean | undefined,
    ask: () => ReturnType<typeof clusterAgrees>,
    onDiffers: () => void,
  ): Promise<void> {
    let agrees = first;
    while (agrees === undefined && !this.#node.stopped) {
      const answer = await ask();
      if (E.isRight(answer)) agrees = answer.right;
      else await delay(socketRetryMs);
    }
    if (this.#node.stopped) return;
    if (agrees === false) {
      this.#node.halt();
      return onDiffers();
    }
    for (const [message, bytes] of this.#held ?? []) this.#door.put(message, bytes);
    this.#held = undefined;
  }

  close(): Promise<void> {
    return this.#node.close();
  }
}

/**
 * Starts the host code of `system` as a client of the cluster `config`. `Left`: why it cannot, in one sentence. The
 * host gets no message until a node has confirmed that `config` is the cluster's configuration.
 */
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
  // Constants are made from a copy, and a client's configuration can hold functions, which cannot be copied.
  const { nodes, application, administrators, parameters } = config;
  const cluster = { nodes, application, parameters, ...(administrators && { administrators }) };
  const [host, judge] = [
    await definition.constantsFor(cluster, 'host'),
    await definition.constantsFor(cluster, 'judge'),
  ];
  if (E.isLeft(host)) return E.left(host.left.join('; '));
  if (E.isLeft(judge)) return E.left(judge.left.join('; '));
  const wireName = parts.wireName ?? name;
  const ask = () => clusterAgrees(wireName, config, clusterSettingsOf(config, system, definition.agreed(judge.right)));
  // The settings of a restored cluster include the digest of its snapshots, which no configuration has.
  const agrees = parts.snapshots === undefined ? await ask() : E.right(true);
  if (E.isLeft(agrees)) return agrees;
  if (agrees.right === false) return E.left(differs.rule);
  const { codec } = definition.refinement;
  const socket = {
    ...clientSocketFor(config),
    inboxMessagesMax: Math.max(config.network.inboxMessagesMax, 2 * heldMax),
  };
  const opened = await openClientSocket(wireName, codec, socket);
  if (E.isLeft(opened)) return opened;
  const running = await started(definition, { host: host.right, judge: judge.right }, opened.right, onViolation);
  if (E.isLeft(running)) return running;
  const library = new RunningLibrary(running.right.node, running.right.judge, codec, onMessage);
  void library.confirm(agrees.right, ask, () => onViolation(differs));
  return E.right(library);
};
