/**
 * Runs a scenario on real hosts. The text makes every choice. Each step is checked against the protocol, the invariants
 * and the spec, but not against decision rules or proved modules.
 */

import type { Schema } from '../../network/codec/schema.js';
import { fileKinds, sizeText } from '../../platform/text/limits.js';
import { excerpt } from '../../platform/text/text-error.js';
import { parseYaml } from '../../platform/text/yaml.js';
import { checkName } from '../../refinement/check-kind.js';
import type { ClusterDescription } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import { bootSource } from '../../spec/boot.js';
import type { ParameterTable } from '../../spec/constants.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import { libraryCaller } from '../../spec/library.js';
import { E } from '../../spec/prelude.js';
import type { DrawnCluster } from '../counterexamples/recorder.js';
import type { Received, Schedule } from '../counterexamples/schedule.js';
import { type ExecutedStep, type Execution, executeInParts } from '../counterexamples/scheduled-run.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { changesBetween } from './changes.js';
import { OutputFilter } from './filter.js';
import { type Line, linesMax, type Order, readScenario, ScenarioFault, type Way } from './script.js';
import { scenarioCluster } from './settings.js';
import { textAsBytes } from './text-as-bytes.js';

/** The parts of a system that scenarios need. */
export interface ScenarioSystem<T extends SystemTypes> {
  readonly system: SimulatedSystem<T>;
  readonly parts: {
    readonly schema: Schema<T['message']>;
    readonly parameters: ParameterTable;
    readonly libraries?: unknown;
  };
  /** `Left` lists the errors in the cluster's description. */
  readonly constants: (cluster: ClusterDescription) => E.Either<readonly string[], T['constants']>;
  /**
   * Converts the text of a `send` command to request number `seqno`. Node references in `words` are already replaced by
   * addresses. Return `undefined` to have the text parsed as YAML.
   */
  readonly said?: (constants: T['constants'], words: string, seqno: number) => T['message'] | undefined;
}

/** A packet that is in flight or was delivered. */
interface Sent {
  readonly source: EndPoint;
  readonly target: EndPoint;
  readonly bytes: Uint8Array;
  readonly tag: string;
}

/** The maximum number of deliveries when draining the network. */
const stepsMax = 200;

/** The maximum length of a printed message. */
const messageMax = 160;

/** Prints a byte string as text if it is text, and by its length if it is long. `abbreviates` cuts the others. */
const readable = (line: string, abbreviates: boolean): string =>
  line
    .replaceAll('bytes "', '"')
    .replace(/\b0x([0-9a-f]{33,})(?=[,}\]]|$)/g, (_, hex: string) => `(${hex.length / 2} bytes)`)
    .replace(/\b(0x[0-9a-f]{8})[0-9a-f]{9,}/g, abbreviates ? '$1...' : '$&');

const tooMuchOutput = `the output exceeds ${sizeText(fileKinds.scenario.bytesMax)} or ${linesMax} lines; silence commands with ">>"`;

const isFilter = (order: Order | undefined): order is Extract<Order, { readonly names: unknown }> =>
  order?.do === 'hide' || order?.do === 'only';

class ScenarioRunner<T extends SystemTypes> {
  readonly #told: ScenarioSystem<T>;
  readonly #addresses = new Map<string, EndPoint>();
  readonly #crashed = new Set<string>();
  readonly #lives = new Map<string, number>();
  readonly #states = new Map<EndPoint, T['state'] | undefined>();
  readonly #delivered: Sent[] = [];
  /** Each client's latest sequence number for `said`. */
  readonly #requests = new Map<string, number>();
  readonly #filter = new OutputFilter();
  /** One side of the partition; empty if there is none. */
  #side: readonly EndPoint[] = [];
  #continue: ((steps: Schedule) => Execution) | undefined;
  #lines: string[] = [];
  /** Those of `#lines` that are printed even for a hidden command. */
  #violations: string[] = [];
  #cluster: DrawnCluster<T['constants']> | undefined;
  #way: Sent[] = [];
  #steps = 0;
  #spec: T['spec'] | undefined;
  #nowMs = 0;
  #forgotten = 0;
  #isOver = false;

  constructor(told: ScenarioSystem<T>) {
    this.#told = told;
  }

  tell({ text, order, isShown }: Line): readonly string[] {
    this.#lines = [];
    this.#violations = [];
    if (order !== undefined) this.#obey(order);
    const told = isShown ? this.#lines : this.#violations;
    const isShort = order === undefined || isFilter(order) || (!isShown && told.length === 0);
    return [
      text,
      ...told.map((line) => readable(this.#named(line), !this.#filter.isRestricted)),
      ...(isShort ? [] : ['']),
    ];
  }

  #obey(order: Order): void {
    if (isFilter(order)) {
      this.#filter[order.do](order.names);
      return;
    }
    if (order.do === 'cluster') {
      this.#begin(order.nodes, order.settings);
      return;
    }
    if (this.#cluster === undefined) throw new ScenarioFault('a scenario must begin with "cluster N"');
    if (this.#isOver) throw new ScenarioFault('no command can follow a violation');
    switch (order.do) {
      case 'tick':
        this.#nowMs += order.ms;
        return;
      case 'run':
        for (let i = 0; i < order.steps && !this.#isOver; i++) this.#step(this.#node(order.node), []);
        return;
      case 'wait':
        this.#wait(order.ms, order.everyMs);
        return;
      case 'partition':
        this.#side = order.nodes.map((name) => this.#node(name));
        this.#way = this.#way.filter((sent) => this.#connects(sent));
        return;
      case 'crash':
        this.#node(order.node);
        this.#crashed.add(order.node);
        return;
      case 'forget':
        this.#forget(order.node);
        return;
      case 'reboot':
        this.#boot(this.#node(order.node), order.seed);
        return;
      case 'send':
        this.#send(order.from, order.to, order.message);
        return;
      case 'show':
        this.#show(order.node);
        return;
      default:
        this.#packets(order.do, order.way);
    }
  }

  #begin(count: number, settings: Readonly<Record<string, string>>): void {
    if (this.#cluster !== undefined) throw new ScenarioFault('a scenario can have only one cluster');
    const { system, parts } = this.#told;
    const { administrators, libraries, ...described } = scenarioCluster(count, settings, parts.parameters);
    for (const { id, address } of described.nodes) this.#addresses.set(id, address);
    const clients = administrators?.map((name) => this.#client(name));
    const constants = this.#told.constants({ ...described, ...(clients && { administrators: clients }) });
    if (E.isLeft(constants)) throw new ScenarioFault(constants.left.join('; '));
    if (libraries.length > 0) {
      if (parts.libraries === undefined)
        throw new ScenarioFault(`${system.definition.name} has no libraries: remove the setting`);
      this.#addresses.set('program', libraryCaller);
    }
    const hosts = [...described.nodes.map(({ address }) => address), ...libraries.map((name) => this.#client(name))];
    this.#cluster = { constants: constants.right, hosts };
    this.#spec = system.model(constants.right).refinement.service.init;
    this.#continue = executeInParts(system, this.#cluster, { onStep: (step) => this.#describe(step) });
    this.#execute([]);
    // A node that joins later starts like one that has lost its state.
    if (system.definition.returning !== undefined)
      for (const { id, joined } of described.nodes) if (joined === true) this.#forget(id);
    if (system.definition.refinement.protocol.boot === undefined) return;
    for (const [i, address] of hosts.entries()) if (!this.#isOver) this.#boot(address, i);
  }

  /** In each round, every node that has not crashed takes a step, and the packets of that step arrive at once. */
  #wait(ms: number, everyMs: number): void {
    const endMs = this.#nowMs + ms;
    const running = this.#cluster?.hosts.filter((host) => !this.#crashed.has(this.#named(host))) ?? [];
    this.#deliverAll();
    while (this.#nowMs < endMs) {
      this.#nowMs = Math.min(endMs, this.#nowMs + everyMs);
      for (const host of running) {
        if (this.#isOver) return;
        this.#step(host, []);
        this.#deliverAll();
      }
    }
  }

  #connects({ source, target }: Sent): boolean {
    return this.#side.includes(source) === this.#side.includes(target);
  }

  #boot(node: EndPoint, seed: number): void {
    const { protocol, codec } = this.#told.system.definition.refinement;
    if (protocol.boot === undefined)
      throw new ScenarioFault(`${protocol.name} has no onBoot action, so a reboot changes nothing: remove the command`);
    this.#addresses.set('runtime', bootSource);
    this.#step(node, [{ source: bootSource, bytes: codec.encode(protocol.boot(seed)) }]);
  }

  #node(name: string): EndPoint {
    const address = this.#addresses.get(name);
    if (address === undefined || this.#cluster?.hosts.includes(address) !== true)
      throw new ScenarioFault(`there is no node "${name}"`);
    if (this.#crashed.has(name)) throw new ScenarioFault(`${name} has crashed`);
    return address;
  }

  /** The address of `name`. An unknown name becomes a new client. */
  #client(name: string): EndPoint {
    const known = this.#addresses.get(name);
    if (known !== undefined) return known;
    const address = endPoint(`10.9.9.${this.#addresses.size + 1}:50000`);
    this.#addresses.set(name, address);
    return address;
  }

  #forget(name: string): void {
    this.#node(name);
    if (this.#told.system.definition.returning === undefined)
      throw new ScenarioFault(
        `a node that lost its state cannot rejoin in ${this.#told.system.definition.name}: use crash`,
      );
    this.#lives.set(name, ++this.#forgotten);
  }

  #send(from: string, to: string, words: string): void {
    const source = this.#client(from);
    const target = this.#node(to);
    const { constants } = this.#cluster as DrawnCluster<T['constants']>;
    const seqno = (this.#requests.get(from) ?? 0) + 1;
    const said = this.#told.said?.(constants, this.#addressed(words), seqno);
    if (said !== undefined) this.#requests.set(from, seqno);
    const { codec } = this.#told.system.definition.refinement;
    const convert = textAsBytes(this.#told.parts.schema);
    let bytes: Uint8Array | undefined;
    try {
      bytes = codec.encode(said ?? (convert(parseYaml(this.#addressed(words)).value) as T['message']));
    } catch {
      // Parse and encoding errors are reported below.
    }
    if (bytes === undefined || E.isLeft(codec.decode(bytes)))
      throw new ScenarioFault(`${words.length > messageMax ? excerpt(words) : words} is not a valid message`);
    this.#step(target, [{ source, bytes }]);
  }

  #show(name: string | undefined): void {
    if (name === undefined) {
      for (const sent of this.#way) this.#lines.push(`  ${this.#packet(sent)}`);
      if (this.#way.length === 0) this.#lines.push('  nothing is on its way');
      return;
    }
    const address = this.#node(name);
    const { protocol } = this.#told.system.definition.refinement;
    const state =
      this.#states.get(address) ?? protocol.init((this.#cluster as DrawnCluster<T['constants']>).constants, address);
    for (const line of this.#changes({}, this.#own(state))) this.#lines.push(`  ${line}`);
  }

  #packets(verb: 'deliver' | 'drop' | 'repeat', way: Way | undefined): void {
    if (way === undefined) {
      this.#deliverAll();
      return;
    }
    const [source, target] = [this.#addresses.get(way.from), this.#node(way.to)];
    const isMeant = (sent: Sent): boolean =>
      sent.source === source && sent.target === target && (way.tag === undefined || sent.tag === way.tag);
    const meant = verb === 'repeat' ? this.#delivered.filter(isMeant).slice(-1) : this.#way.filter(isMeant);
    if (meant.length === 0)
      throw new ScenarioFault(
        `no ${way.tag ?? 'packet'} from ${way.from} to ${way.to} ${verb === 'repeat' ? 'was delivered' : 'is in flight'}`,
      );
    if (verb !== 'repeat') this.#way = this.#way.filter((sent) => !meant.includes(sent));
    if (verb !== 'drop') this.#arrive(target, meant);
  }

  /** Delivers packets one at a time, including new ones, until none is in flight to a running node. */
  #deliverAll(): void {
    const crashed = new Set([...this.#crashed].map((name) => this.#addresses.get(name)));
    for (let steps = 0; !this.#isOver; steps++) {
      const next = this.#way.find(({ target }) => !crashed.has(target));
      if (next === undefined) return;
      if (steps === stepsMax)
        throw new ScenarioFault(
          `packets are still in flight after ${stepsMax} deliveries: deliver specific packets instead`,
        );
      this.#way = this.#way.filter((sent) => sent !== next);
      this.#arrive(next.target, [next]);
    }
  }

  #arrive(target: EndPoint, packets: readonly Sent[]): void {
    this.#delivered.push(...packets);
    this.#step(
      target,
      packets.map(({ source, bytes }) => ({ source, bytes })),
    );
  }

  #step(node: EndPoint, receives: readonly Received[]): void {
    const name = this.#named(node);
    const life = this.#lives.get(name);
    this.#lives.delete(name);
    this.#execute([{ id: this.#steps++, node, timeMs: this.#nowMs, receives, ...(life !== undefined && { life }) }]);
  }

  #execute(steps: Schedule): void {
    const found = this.#continue?.(steps).found;
    if (found === undefined) return;
    this.#isOver = true;
    const line = `VIOLATION (${checkName(found.check)}) at ${found.node}: ${found.code}: ${found.rule}`;
    this.#lines.push(line);
    this.#violations.push(line);
  }

  #describe({ scheduled, before, after, spec, transitions, watched }: ExecutedStep<T>): void {
    this.#states.set(scheduled.node, after);
    const isShown = (name: string): boolean => this.#filter.showsName(name);
    const taken = transitions.map(({ step }) => step.tag).filter(isShown);
    const came = scheduled.receives
      .map(({ source, bytes }) => ({ source, tag: this.#tagOf(bytes) }))
      .filter(({ tag }) => isShown(tag));
    const led = this.#changes(this.#own(before), this.#own(after));
    for (const event of watched?.events ?? []) {
      if (event.tag !== 'send') continue;
      const sent = { source: scheduled.node, ...event, tag: this.#tagOf(event.bytes) };
      if (isShown(sent.tag)) led.push(this.#packet(sent));
      if (this.#cluster?.hosts.includes(event.target) === true && this.#connects(sent)) this.#way.push(sent);
    }
    for (const line of this.#changes(this.#spec, spec)) led.push(`the service: ${line}`);
    this.#spec = spec;
    const { isRestricted } = this.#filter;
    const isQuiet = isRestricted ? taken.length === 0 : came.length === 0 && scheduled.receives.length > 0;
    if (isQuiet && led.length === 0) return;
    const from = came.map(({ source, tag }) => ` <- ${source} ${tag}`).join('');
    const steps = taken.length === 0 && !isRestricted ? 'nothing' : taken.join(', ');
    this.#lines.push(`${scheduled.node}${from}: ${steps}`.trimEnd());
    for (const line of led) this.#lines.push(`  ${line}`);
  }

  /** The changes that pass the output filter. */
  #changes(before: unknown, after: unknown): string[] {
    const filter = this.#filter;
    return changesBetween(before, after, (path) => filter.looksInside(path)).filter((line) => filter.showsField(line));
  }

  /** A node's state without its constants. */
  #own(state: T['state'] | undefined): unknown {
    return state === undefined ? undefined : this.#told.system.definition.refinement.trace.strip(state);
  }

  #tagOf(bytes: Uint8Array): string {
    const message = this.#told.system.definition.refinement.codec.decode(bytes);
    return E.isRight(message) ? message.right.tag : 'no message';
  }

  #packet({ source, target, bytes, tag }: Sent): string {
    const message = this.#told.system.definition.refinement.codec.decode(bytes);
    const { tag: _, ...fields } = (E.isRight(message) ? message.right : {}) as Readonly<Record<string, unknown>>;
    return `${source} -> ${target} ${tag} ${showValue(fields, messageMax)}`;
  }

  #addressed(words: string): string {
    return words.replace(/@(\w+)/g, (word, name: string) => this.#addresses.get(name) ?? word);
  }

  #named(text: string): string {
    let named = text;
    for (const [name, address] of this.#addresses) named = named.replaceAll(address, name);
    return named;
  }
}

/**
 * Runs a scenario, and returns its text with fresh output below each command. An up-to-date scenario is unchanged.
 * Throws a `ScenarioFault`.
 */
export const runScenario = <T extends SystemTypes>(system: ScenarioSystem<T>, text: string): string => {
  const teller = new ScenarioRunner(system);
  const told: string[] = [];
  let length = 0;
  const lines = readScenario(text);
  if (lines.every(({ order }) => order === undefined))
    throw new ScenarioFault('found no commands; expected lines that start with "> ", first "> cluster N"');
  for (const line of lines) {
    // Start a new paragraph after commands that print nothing.
    const isPlain = line.isShown && !isFilter(line.order);
    if (isPlain && /^>/.test(told.at(-1) ?? '')) told.push('');
    try {
      for (const output of teller.tell(line)) {
        told.push(output);
        length += output.length + 1;
      }
      // Such output could not be read back from a file.
      if (told.length > linesMax + 1 || length > fileKinds.scenario.bytesMax + 1)
        throw new ScenarioFault(tooMuchOutput);
    } catch (error) {
      if (!(error instanceof ScenarioFault)) throw error;
      throw new ScenarioFault(`line ${line.line}: ${error.message}`);
    }
  }
  return `${told.join('\n').trimEnd()}\n`;
};
