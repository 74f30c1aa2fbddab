/** A deployment on a cluster of one size: the node of each process, its initial state, and each node's resources. */
import { dirname, resolve } from 'node:path';
import type { Span } from '../../syntax/source.js';
import { noContext } from '../interpreter/evaluator.js';
import { MacroRunner } from '../interpreter/macros.js';
import type { Instance, Macro } from '../program/tree.js';
import type { NodeLayout, PlacedProcess, Variables } from '../shared/layout.js';
import type { Access, ClientSettings, Formula, ResourceSetup, Use } from '../shared/resource.js';
import {
  apply,
  type Data,
  DataError,
  elementsOf,
  functionOf,
  isShortSequence,
  keyOf,
  textOf,
} from '../values/index.js';
import { accessesOf } from './accesses.js';
import { clientSettingsIn } from './client-section.js';
import type { Deployment, ResourceGroup } from './deployment.js';
import { Formulas } from './formulas.js';
import { checkLocal, checkReadsOwn, type PlacedAccess } from './ownership.js';

/** Its constructor makes every check of `config check`, and throws a `TlaError`. */
export class ClusterLayout {
  readonly deployment: Deployment;
  readonly nodeCount: number;
  readonly formulas: Formulas;
  readonly processes: readonly PlacedProcess[];
  /** By the `id` of a use. */
  readonly macros: readonly (MacroRunner | undefined)[];
  /** The writes to each variable whose resource is `variable`. */
  readonly writes = new Map<string, readonly PlacedAccess[]>();
  /** By node, counted from 0. */
  readonly nodes: readonly NodeLayout[];
  /** The reads and writes in the labels of every process. */
  readonly accesses: readonly PlacedAccess[];
  readonly #clients: ClientSettings;
  readonly #initials = new Map<string, Data>();
  readonly #capacities = new Map<string, number>();

  constructor(deployment: Deployment, nodeCount: number, isSimulated: boolean) {
    const { lowered, section, uses } = deployment;
    this.deployment = deployment;
    this.nodeCount = nodeCount;
    this.formulas = new Formulas(deployment, nodeCount, isSimulated);
    this.#clients = clientSettingsIn(section.at('clients'), this.formulas);
    this.processes = lowered.instances.flatMap((instance) => this.#place(instance));
    this.macros = uses.map((use) => {
      const macro = lowered.macros.get(use);
      return macro && new MacroRunner(this.formulas.evaluator, macro);
    });
    this.accesses = lowered.instances.flatMap((instance) => this.#accessesOf(instance));
    this.#checkOwnership();
    this.nodes = Array.from({ length: nodeCount }, (_, i) => this.#nodeLayout(i + 1));
    this.#checkConstants();
  }

  /** The initial value of the variable behind a use. */
  initial(use: Use): Data {
    const { variable, span } = use;
    const value =
      this.#initials.get(variable) ??
      (use.isPerProcess
        ? functionOf(this.processesOf(use).map(({ self, initial }) => [self, initial.locals[variable] as Data]))
        : this.#globalAt(variable, span));
    this.#initials.set(variable, value);
    return value;
  }

  processesOf({ instance }: Pick<Use, 'instance'>): readonly PlacedProcess[] {
    return this.processes.filter((process) => process.instance === instance);
  }

  /** What the resource of `group` on `node` is created with. */
  setupOf(group: ResourceGroup, node: number): ResourceSetup {
    return {
      name: group.name,
      uses: group.uses,
      options: this.formulas.optionsOf(group),
      node,
      nodeCount: this.nodeCount,
      clients: this.#clients,
      directory: resolve(dirname(this.deployment.file.file)),
      processesOf: (use) => this.processesOf(use),
      ownerOf: this.#ownersOf(group),
      isRead: (use) => this.accesses.some((access) => access.use === use && !access.isWrite),
      initial: (use) => this.initial(use),
      yieldable: (use) => this.#yieldable(use),
      capacityOf: (access, countMax) => this.#capacityOf(access, countMax),
    };
  }

  #globalAt(variable: string, span: Span): Data {
    const initial = this.deployment.lowered.initialOf(variable, span);
    return this.formulas.evaluate(initial, initial.kind === 'definition' ? initial.definition.span : span);
  }

  #place({ name, span, ids, locals, labels }: Instance): PlacedProcess[] {
    const { file, section } = this.deployment;
    const entry = section.at('processes').at(name);
    const named = file
      .at('nodes')
      .items()
      .findIndex((node) => node.at('id').value === entry.value && typeof entry.value === 'string');
    if (named >= this.nodeCount) entry.refuse(`this is node ${named + 1}, but the cluster has ${this.nodeCount}`);
    return elementsOf(this.formulas.evaluate(ids, span)).map((self) => {
      const values: Record<string, Data> = {};
      for (const local of locals)
        values[local.name] = this.formulas.evaluate(local.initial, span, { ...noContext, self, locals: values });
      const node = named >= 0 ? named + 1 : this.formulas.number(entry, 1, this.nodeCount, { self });
      return { instance: name, self, node, initial: { pc: labels[0]?.location as string, locals: { ...values } } };
    });
  }

  #accessesOf(instance: Instance): PlacedAccess[] {
    const processes = this.processesOf({ instance: instance.name });
    return accessesOf(instance).flatMap((access) => {
      const indexOf = access.index && this.formulas.evaluator.function(access.index);
      return processes.map(({ self, node, initial }) => {
        try {
          return { ...access, node, index: indexOf?.({ ...noContext, self, locals: initial.locals }) };
        } catch (error) {
          // The process may never reach this statement.
          if (error instanceof DataError) return { ...access, node, index: undefined };
          throw error;
        }
      });
    });
  }

  #checkOwnership(): void {
    const { uses, groups } = this.deployment;
    for (const { variable, resource, isPerProcess } of uses) {
      if (resource !== 'variable' || isPerProcess || this.writes.has(variable)) continue;
      this.writes.set(
        variable,
        checkLocal(this.accesses.filter((access) => !access.use && access.variable === variable)),
      );
    }
    for (const group of groups) {
      const own = this.accesses.filter(({ use }) => use !== undefined && !use.isPerProcess && group.uses.includes(use));
      if (group.kind.isLocal) checkLocal(own.map((access) => ({ ...access, isWrite: true })));
      if (group.kind.readsOwnCells) checkReadsOwn(own, this.#ownersOf(group));
    }
  }

  /** A missing constant must stop the node at its start, and not when a label first reads it. */
  #checkConstants(): void {
    const { labelLowering, deploymentNames } = this.deployment.lowered;
    for (const name of labelLowering.constants.keys()) this.formulas.constant(name);
    for (const name of deploymentNames.lowering.constants.keys())
      if (!this.deployment.lowered.spec.constants.has(name)) this.formulas.constant(name);
  }

  #ownersOf(group: ResourceGroup): (index: Data) => number | undefined {
    const formula = this.formulas.optionsOf(group).formula('owner', ['index']);
    const nodes = new Map(this.processes.map(({ self, node }) => [keyOf(self), node]));
    return (index) => {
      if (formula === undefined)
        return (
          nodes.get(keyOf(index)) ??
          (isShortSequence(index) && index.length > 0 ? nodes.get(keyOf(index[0] as Data)) : undefined)
        );
      const node = formula(index);
      return typeof node === 'number' && node >= 1 && node <= this.nodeCount ? node : undefined;
    };
  }

  #yieldable(use: Use): Formula | undefined {
    const [pick, last, ...rest] = (this.deployment.lowered.macros.get(use) as Macro).read;
    if (pick?.kind !== 'pick' || last?.kind !== 'yield' || rest.length > 0) return undefined;
    if (last.value.kind !== 'slot' || last.value.slot !== pick.slot || use.indexCount > 0) return undefined;
    const macro = this.macros[use.id] as MacroRunner;
    const self = this.processesOf(use)[0]?.self ?? false;
    const cell = this.#cellOf({ use, self, path: [] });
    return (value) => macro.read(self, cell, value) !== undefined;
  }

  #cellOf({ use, self, path }: Access): Data {
    return (use.isPerProcess ? [self, ...path] : path).reduce(apply, this.initial(use));
  }

  #capacityOf(access: Access, countMax: number): number {
    const key = `${access.use.id} ${countMax} ${textOf(access.path)}`;
    const capacity = this.#capacities.get(key) ?? this.#probe(access, countMax);
    this.#capacities.set(key, capacity);
    return capacity;
  }

  #probe(access: Access, countMax: number): number {
    const macro = this.macros[access.use.id] as MacroRunner;
    let cell: Data | undefined = this.#cellOf(access);
    try {
      for (let count = 0; count < countMax; count++) {
        cell = macro.write(access.self, cell, count);
        if (cell === undefined) return count;
      }
    } catch (error) {
      // The macro looks into the values, so numbers cannot stand in for them.
      if (!(error instanceof DataError)) throw error;
    }
    return countMax;
  }

  #nodeLayout(node: number): NodeLayout {
    const { uses, groups, section } = this.deployment;
    const initialsOf = (some: readonly Use[]): Variables =>
      Object.fromEntries(some.map((use) => [use.variable, this.initial(use)]));
    const processes = this.processes.filter((process) => process.node === node);
    const isHere = (use: Use): boolean => processes.some(({ instance }) => instance === use.instance);
    return {
      runtime: this.formulas,
      processes,
      variables: initialsOf(
        uses.filter((use) => this.macros[use.id] === undefined && !use.isPerProcess && isHere(use)),
      ),
      cells: initialsOf(groups.flatMap((group) => group.uses)),
      resources: groups.map((group) => ({
        name: group.name,
        kind: group.kind,
        uses: group.uses,
        resource: group.kind.create(this.setupOf(group, node)),
      })),
      rotatesEither: section.at('either').choice(['first', 'rotate']) === 'rotate',
    };
  }
}
