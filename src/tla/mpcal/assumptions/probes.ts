/**
 * Finds out what the macro of one parameter promises, by running it on sample values. The result therefore depends on
 * what the macro does, and not on its name or the shape of its variable.
 */
import type { WeakerMacro } from '../../pluscal/program/weaken.js';
import type { ClusterLayout } from '../deployment/cluster-layout.js';
import type { ResourceGroup } from '../deployment/deployment.js';
import type { MacroRunner } from '../interpreter/macros.js';
import { statementsIn } from '../program/tree.js';
import { detectorSettings } from '../resources/detector/settings.js';
import type { Use } from '../shared/resource.js';
import { type Data, DataError, entriesOf, same } from '../values/index.js';
import type { AssumptionName } from './catalog.js';

/** What a macro promises beyond its resource, and the macro that the resource does offer. */
export interface Finding {
  readonly names: readonly AssumptionName[];
  readonly weaker: WeakerMacro | undefined;
}

const nothing: Finding = { names: [], weaker: undefined };

const anyAnswer: WeakerMacro = { kind: 'arbitrary', among: 'BOOLEAN' };

const where = (conditions: Partial<Record<AssumptionName, boolean>>): AssumptionName[] =>
  Object.entries(conditions).flatMap(([name, holds]) => (holds ? [name as AssumptionName] : []));

/** `fallback` if the macro fails on the sample values. */
const attempt = <T>(probe: () => T, fallback: T): T => {
  try {
    return probe();
  } catch (error) {
    if (error instanceof DataError) return fallback;
    throw error;
  }
};

class Prober {
  readonly #layout: ClusterLayout;
  readonly #use: Use;
  readonly #group: ResourceGroup;
  readonly #self: Data;

  constructor(layout: ClusterLayout, use: Use, group: ResourceGroup, self: Data) {
    this.#layout = layout;
    this.#use = use;
    this.#group = group;
    this.#self = self;
  }

  finding(): Finding {
    const use = this.#use;
    if (use.resource === 'mailbox') return this.#mailbox();
    if (nodesUsing(this.#layout, [use], false).size === 0) return nothing;
    const cell = this.#sampleCell();
    switch (use.resource) {
      case 'length':
        return { names: where({ 'exact-length': !this.#mayLag(cell) }), weaker: { kind: 'lagging' } };
      case 'detector': {
        const crashed = attempt(() => this.#macro(use).write(this.#self, cell, true), undefined) ?? true;
        const names = {
          'perfect-detector': !this.#yields(cell, true),
          'instant-detection': !this.#yields(crashed, false),
        };
        return { names: where(names), weaker: anyAnswer };
      }
      case 'timer': {
        const names = { 'exact-timer': !this.#yields(cell, true) || !this.#yields(cell, false) };
        return { names: where(names), weaker: anyAnswer };
      }
      case 'leader': {
        const { candidates } = detectorSettings(this.#layout.setupOf(this.#group, 1));
        const names = { 'perfect-leader': candidates.some((candidate) => !this.#yields(cell, candidate)) };
        return {
          names: where(names),
          weaker: { kind: 'arbitrary', among: this.#group.options.get('candidates')?.source() },
        };
      }
      default:
        return nothing;
    }
  }

  #macro({ id }: Use): MacroRunner {
    return this.#layout.macros[id] as MacroRunner;
  }

  #sampleCell(): Data {
    let cell = this.#layout.initial(this.#use);
    const depth = this.#use.indexCount + (this.#use.isPerProcess ? 1 : 0);
    for (let i = 0; i < depth; i++) cell = attempt(() => entriesOf(cell)[0]?.[1], undefined) ?? cell;
    return cell;
  }

  #yields(cell: Data, value: Data): boolean {
    return attempt(() => this.#macro(this.#use).read(this.#self, cell, value) !== undefined, false);
  }

  #mayLag(empty: Data): boolean {
    const mailbox = this.#group.uses.find(({ resource }) => resource === 'mailbox') as Use;
    const cell = attempt(() => this.#macro(mailbox).write(this.#self, empty, 1), undefined);
    return cell !== undefined && this.#yields(cell, 0);
  }

  /** Whether the second of two messages can be read first. */
  #mayOvertake(first: Data, second: Data): boolean {
    const macro = this.#macro(this.#use);
    const one = macro.write(first, this.#sampleCell(), 1);
    const two = one === undefined ? undefined : macro.write(second, one, 2);
    return two !== undefined && macro.read(this.#self, two, 2) !== undefined;
  }

  #mailbox(): Finding {
    const [layout, use] = [this.#layout, this.#use];
    const delivery = layout.formulas.optionsOf(this.#group).choice('delivery', ['fifo', 'unordered', 'lossy']);
    const weaker = { kind: 'links', delivery } as const;
    const mailboxes = this.#group.uses.filter(({ resource }) => resource === 'mailbox');
    const senderNodes = nodesUsing(layout, mailboxes, true);
    const senders = mailboxes.flatMap((one) => layout.processesOf(one)).filter(({ node }) => senderNodes.has(node));
    const [first] = senders;
    if (first === undefined || layout.nodeCount === 1) return { names: [], weaker };
    const second = senders.find(({ node }) => node !== first.node);
    const macro = this.#macro(use);
    const waits = statementsIn(macro.macro.write).some(({ kind }) => kind === 'await');
    const promises = (): AssumptionName[] => {
      const empty = this.#sampleCell();
      return where({
        'global-fifo': delivery === 'fifo' && second !== undefined && !this.#mayOvertake(first.self, second.self),
        fifo: delivery !== 'fifo' && !this.#mayOvertake(first.self, first.self),
        'no-loss': delivery === 'lossy' && !macro.writes(first.self, empty, 1).some((cell) => same(cell, empty)),
      });
    };
    return {
      names: [...attempt<AssumptionName[]>(promises, ['opaque-macro']), ...where({ 'blocking-send': waits })],
      weaker,
    };
  }
}

/** The nodes on which a process writes, or reads, one of the parameters. */
const nodesUsing = ({ accesses }: ClusterLayout, uses: readonly Use[], isWrite: boolean): Set<number> =>
  new Set(accesses.flatMap((one) => (one.isWrite === isWrite && one.use && uses.includes(one.use) ? [one.node] : [])));

/** A copy differs from the spec's variable only if one node reads what another may have written. */
const copyFinding = ({ accesses }: ClusterLayout, { variable, isPerProcess }: Use): Finding => {
  const own = isPerProcess ? [] : accesses.filter((one) => one.use === undefined && one.variable === variable);
  const overlap = (a: Data | undefined, b: Data | undefined): boolean =>
    a === undefined || b === undefined || same(a, b);
  const isShared = own.some(
    (write) =>
      write.isWrite &&
      own.some((read) => !read.isWrite && read.node !== write.node && overlap(read.index, write.index)),
  );
  return { names: where({ 'single-copy': isShared }), weaker: undefined };
};

export const findingFor = (layout: ClusterLayout, use: Use): Finding => {
  const [process] = layout.processesOf(use);
  if (process === undefined) return nothing;
  if (use.resource === 'copy') return copyFinding(layout, use);
  const group = layout.deployment.groups.find(({ uses }) => uses.includes(use));
  return group === undefined ? nothing : new Prober(layout, use, group, process.self).finding();
};
