/** The node processes of `ironkeel dev`. Each starts as a spare, and gets its build later. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Runner } from '../../define/define-system.js';
import type { GatewayAddress } from '../../network/ports/address.js';
import { UsageError } from '../../platform/outcome.js';
import type { ProblemCode } from '../../platform/problem.js';
import { addressOf, joinAddress, portOf } from '../../spec/endpoint.js';
import { NodeProcess } from '../../tools/processes/node-process.js';
import type { NodeMessage } from '../../tools/processes/parent.js';
import type { NodeView } from '../../tools/status/cluster-view.js';
import type { NodeEvent } from '../../tools/status/events.js';
import type { Build } from './builds.js';
import type { NodeSet } from './live-cluster.js';
import { type DevLog, eventText } from './log.js';
import type { EditOrder, NodeNews, StartOrder } from './node-hook.js';
import { NodeLog } from './node-log.js';
import { Partitions } from './partitions.js';
import { assertFree, freeTcpPort, type NeededPort } from './ports.js';
import type { Scratch } from './scratch.js';
import { killedNodesMsMax, type Workspace } from './workspace.js';

/** The addresses of the first nodes' gateways. */
export type Gateways = Readonly<Partial<Record<GatewayName, readonly GatewayAddress[]>>> & {
  readonly httpOrigin?: readonly string[];
};

export interface NodeParts {
  readonly workspace: Workspace;
  readonly scratch: Scratch;
  readonly gateways: Gateways;
  readonly run: Runner | undefined;
  readonly log: DevLog;
}

/** The nodes did not start, or did not switch to their build. */
export class Refusal extends UsageError {
  readonly code: ProblemCode | undefined;

  constructor(message: string, code?: ProblemCode) {
    super(message);
    this.code = code;
  }
}

const startMsMax = 90_000;
const stopMsMax = 8_000;

/** Under a steady load, some replica may always lag. */
const catchUpMsMax = 10_000;
const lagPollMs = 50;
const lagTimeoutMs = 1_000;

/** Node.js cannot unload a module, so each edit costs a running node memory. */
const editsMax = 20;

const gatewayNames = ['resp', 'etcd', 'http'] as const;

type GatewayName = (typeof gatewayNames)[number];

export class DevNodes implements NodeSet {
  readonly partitions: Partitions;
  nodes: readonly NodeProcess[] = [];
  readonly #parts: NodeParts;
  readonly #nodeLog: NodeLog;
  #spares: NodeProcess[] = [];
  #running: { readonly build: Build; readonly isForced: boolean } | undefined;
  #isChanging = false;
  #portWaitMs: number;
  /** The last error that each process has logged. */
  readonly #errors = new WeakMap<NodeProcess, string>();
  /** Why each process could not start, if it has reported a code. */
  readonly #problems = new WeakMap<NodeProcess, ProblemCode>();
  /** The processes that have not switched to their build, and the outcome that they are awaited for. */
  readonly #switches = new WeakMap<NodeProcess, PromiseWithResolvers<void>>();
  /** The answers that the processes owe to an edit. */
  readonly #editAnswers = new WeakMap<NodeProcess, (isServing: boolean) => void>();
  #edits = 0;
  /** A service's HTTP ports without `--http`. Each has the number of its node's UDP port, if that is free. */
  #defaultHttp: GatewayAddress[] = [];

  constructor(parts: NodeParts) {
    this.#parts = parts;
    this.#nodeLog = new NodeLog(parts.log);
    this.partitions = new Partitions(parts.scratch.directory);
    this.#portWaitMs = parts.workspace.wasKilled ? killedNodesMsMax : 0;
  }

  /** The build that the nodes run. */
  get build(): Build | undefined {
    return this.#running?.build;
  }

  /**
   * Starts all nodes, and resolves once the build's code answers. Otherwise it stops them, and throws a `UsageError`.
   * With `isForced`, they accept changed code at once.
   */
  async start(build: Build, isForced: boolean, signal: AbortSignal): Promise<void> {
    const earlier = this.#defaultHttp;
    this.#defaultHttp = [];
    await assertFree(this.#portsOf(build), this.#portWaitMs);
    for (const [i, { address }] of build.kind === 'service' ? build.nodes.entries() : []) {
      const host = addressOf(address);
      this.#defaultHttp.push({ host, port: await freeTcpPort(host, earlier[i]?.port ?? portOf(address)) });
    }
    this.#portWaitMs = 0;
    for (const { id } of build.nodes) this.#parts.workspace.claim(id);
    this.#isChanging = true;
    this.#running = { build, isForced };
    this.#edits = 0;
    this.#nodeLog.restart();
    this.nodes = build.nodes.map((_, i) => this.#launch(i));
    try {
      await this.#started(this.nodes, build, signal);
      this.#isChanging = false;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /**
   * Gives the running nodes an edit of their service, and returns whether it serves. If not, they must be restarted.
   */
  async edit(build: Build): Promise<boolean> {
    const { service: edited, settings } = build;
    const isWhole = this.partitions.isolated.size === 0 && this.nodes.every(({ gone }) => !gone);
    if (edited === undefined || settings !== this.build?.settings || !isWhole || ++this.#edits > editsMax) return false;
    const answers = this.nodes.map((node) => {
      const { promise, resolve } = Promise.withResolvers<boolean>();
      this.#editAnswers.set(node, resolve);
      node.send({ edited } satisfies EditOrder);
      return Promise.race([promise, node.exited.then(() => false), sleep(startMsMax, false, { ref: false })]);
    });
    const refusals = answers.map(async (answer) => ((await answer) ? new Promise<never>(() => undefined) : false));
    const isServing = await Promise.race([Promise.all(answers).then((all) => !all.includes(false)), ...refusals]);
    if (isServing) this.#running = { build, isForced: false };
    return isServing;
  }

  async restart(node: NodeProcess): Promise<void> {
    const index = this.nodes.indexOf(node);
    if (index < 0) throw new UsageError(`Node ${node.id} has already been restarted.`);
    const again = this.#launch(index);
    this.nodes = this.nodes.with(index, again);
    await again.ready.catch(() => {
      throw new Refusal(this.#parts.log.plain(this.#lastWords(again)));
    });
  }

  /**
   * Prepares a change of all nodes' code at once. A node that has crashed would replay its WAL with the new code, and
   * one that lags would execute the missing writes with it. Both would then differ from the other replicas.
   */
  async settle(signal: AbortSignal): Promise<void> {
    const { build } = this;
    if (build === undefined) return;
    this.#isChanging = true;
    this.partitions.reconnectAll();
    const down = this.nodes.filter(({ gone }) => gone);
    const restarts = Promise.allSettled(down.map((node) => this.restart(node)));
    await Promise.race([restarts, sleep(startMsMax, undefined, { signal, ref: false }).catch(() => undefined)]);
    const untilMs = performance.now() + catchUpMsMax;
    while (build.isReplicated && !signal.aborted && performance.now() < untilMs && (await this.#hasLag(build)))
      await sleep(lagPollMs);
  }

  async stop(): Promise<void> {
    this.#isChanging = true;
    await Promise.all(this.nodes.map((node) => node.end('SIGTERM', stopMsMax)));
    this.partitions.reconnectAll();
    this.#running = undefined;
    this.nodes = [];
  }

  /** Starts the processes for the next build, which will probably have the same nodes. */
  prepareSpares({ nodes }: Build): void {
    const isWanted = (spare: NodeProcess): boolean => !spare.gone && nodes.some((node) => isFor(spare, node));
    for (const spare of this.#spares) if (!isWanted(spare)) void spare.end('SIGKILL');
    this.#spares = nodes.map(
      (node) => this.#spares.find((spare) => isFor(spare, node) && !spare.gone) ?? this.#spawn(node),
    );
  }

  async close(): Promise<void> {
    await Promise.all([this.stop(), ...this.#spares.map((spare) => spare.end('SIGKILL'))]);
  }

  /** The gateways of the node at `index`. */
  gatewaysOf(index: number): readonly (readonly [name: GatewayName, address: GatewayAddress])[] {
    return gatewayNames.flatMap((name) => {
      const address = (this.#parts.gateways[name] ?? (name === 'http' ? this.#defaultHttp : []))[index];
      return address === undefined ? [] : [[name, address] as const];
    });
  }

  async #hasLag({ process }: Build): Promise<boolean> {
    const view = await process.ask('poll', lagTimeoutMs).catch(() => undefined);
    const running = this.nodes.flatMap(({ id, gone }) => (gone ? [] : id));
    const isBehind = ({ state, lag }: NodeView): boolean => state !== 'up' || (lag?.value ?? 0) > 0;
    return view?.nodes.some((node) => running.includes(node.id) && isBehind(node)) === true;
  }

  #portsOf({ nodes }: Build): readonly NeededPort[] {
    const surplus = this.gatewaysOf(nodes.length)[0];
    if (surplus !== undefined)
      throw new UsageError(`--${surplus[0]} names more ports than the cluster has nodes (${nodes.length}).`);
    return nodes.flatMap(({ id, address }, i): readonly NeededPort[] => [
      { protocol: 'UDP', host: addressOf(address), port: portOf(address), user: `node ${id}`, flag: '--port' },
      ...this.gatewaysOf(i).map(
        ([name, place]) =>
          ({ protocol: 'TCP', ...place, user: `the gateway of node ${id}`, flag: `--${name}` }) as const,
      ),
    ]);
  }

  #spawn({ id, address }: Build['nodes'][number]): NodeProcess {
    const { workspace, scratch } = this.#parts;
    const hook = new URL(`./node-hook.js?${new URLSearchParams({ directory: scratch.directory })}`, import.meta.url);
    const node: NodeProcess = new NodeProcess({
      id,
      address,
      // The start order replaces it.
      configFile: workspace.configFile,
      check: 'inline',
      run: this.#parts.run,
      dataDir: workspace.dataDir(id),
      logFile: workspace.logFile(id),
      traceDir: workspace.traceDir,
      execArgv: [...this.partitions.execArgv, '--import', hook.href],
      onMessage: (news) => this.#receive(node, news as NodeNews | NodeMessage),
    });
    scratch.adopt(node.pid, node.exited);
    return node;
  }

  #launch(index: number): NodeProcess {
    const place = this.#running?.build.nodes[index];
    if (this.#running === undefined || place === undefined) throw new UsageError('The cluster has stopped.');
    const { build, isForced } = this.#running;
    const node = this.#spares.find((spare) => isFor(spare, place) && !spare.gone) ?? this.#spawn(place);
    this.#spares = this.#spares.filter((spare) => spare !== node);
    const flags = [
      `--config=${build.configFile}`,
      ...this.gatewaysOf(index).flatMap(([name, { host, port }]) => [
        `--${name}=${joinAddress(host, port)}`,
        ...(name === 'http' && this.#parts.gateways.httpOrigin
          ? [`--http-origin=${this.#parts.gateways.httpOrigin}`]
          : []),
      ]),
      ...(isForced ? ['--accept-changed-code'] : []),
    ];
    node.send({ flags, isSpec: build.kind === 'spec' } satisfies StartOrder);
    void node.exited.then(({ code, signal }) => {
      if (this.#isChanging) return;
      const why = code === 0 || signal !== null || this.#errors.has(node) ? '' : ` ${this.#lastWords(node)}`;
      const text = `The node ended (${signal ?? `exit code ${code}`}).${why} Restart it from the dashboard, or save a change.`;
      this.#parts.log.print(node.id, this.#parts.log.plain(text), 'warn');
    });
    return node;
  }

  async #started(nodes: readonly NodeProcess[], { kind }: Build, signal: AbortSignal): Promise<void> {
    const switches = kind === 'service' ? nodes.map((node) => this.#switchOf(node)) : [];
    const ready = Promise.all(nodes.map((node) => node.ready.catch(() => Promise.reject(this.#refusalBy(node)))));
    const ended = nodes.map(async (node) => {
      await node.exited;
      throw this.#refusalBy(node);
    });
    const late = sleep(startMsMax, undefined, { signal, ref: false }).then(() => {
      throw new UsageError(
        `The nodes were not ready within ${startMsMax / 1000} s. See their logs in ${this.#parts.workspace.directory}.`,
      );
    });
    await Promise.race([Promise.all([ready, ...switches]), ...ended, late]);
  }

  #switchOf(node: NodeProcess): Promise<void> {
    const outcome = Promise.withResolvers<void>();
    this.#switches.set(node, outcome);
    return outcome.promise;
  }

  #refusalBy(node: NodeProcess): Refusal {
    return new Refusal(this.#lastWords(node), this.#problems.get(node));
  }

  /** Why a process has exited. A mistake in its flags or its data directory is plain text at the end of its log. */
  #lastWords(node: NodeProcess): string {
    const tail = node.logTail(40).split('\n');
    const plain = tail.slice(tail.findLastIndex((line) => line.startsWith('{')) + 1).join('\n');
    const last = plain.slice(Math.max(0, plain.lastIndexOf('ironkeel: '))).replace('ironkeel: ', '');
    return this.#errors.get(node) ?? (last || `Node ${node.id} ended (${node.exit?.signal ?? node.exit?.code}).`);
  }

  #receive(node: NodeProcess, news: NodeNews | NodeMessage): void {
    if (news.tag === 'cannotStart') this.#problems.set(node, news.code);
    if (news.tag === 'edited') this.#editAnswers.get(node)?.(news.isServing);
    if (news.tag === 'event') this.#noteEvent(node, news.event);
    else if (news.tag !== 'output') return;
    this.#nodeLog.add(node.id, news, {
      isChanging: this.#isChanging,
      isWhole: this.partitions.isolated.size === 0 && this.nodes.every(({ gone }) => !gone),
      isReplicated: this.build?.isReplicated === true,
      isRunOnce: this.build?.kind === 'service',
    });
  }

  #noteEvent(node: NodeProcess, event: NodeEvent): void {
    if (event.event === 'serviceVersion') this.#switches.get(node)?.resolve();
    if (event.event === 'serviceBlocked') this.#switches.get(node)?.reject(new Refusal(`${event.fields.message}.`));
    if (['excluded', 'internal', 'violation'].includes(event.event)) this.#errors.set(node, eventText(event));
  }
}

const isFor = (spare: NodeProcess, { id, address }: Build['nodes'][number]): boolean =>
  spare.id === id && spare.address === address;
