/** A deployment with both of its back ends, laid out for each cluster size on demand. */
import { dirname, resolve } from 'node:path';
import type { ClusterDescription } from '../../refinement/definition.js';
import { importModule } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { TlaError } from '../syntax/source.js';
import { explained } from './deployment/ambiguities.js';
import { ClusterLayout } from './deployment/cluster-layout.js';
import type { Deployment } from './deployment/deployment.js';
import type { LoweredSpec } from './deployment/lowered-spec.js';
import { argumentCheckOf } from './dry-run/argument-check.js';
import type { CompiledSpec } from './host/compiled.js';
import { compiledSpecOf, type GeneratorInput } from './host/generator/module.js';
import { compileBlock } from './interpreter/blocks.js';
import { nodeProtocol } from './protocol/protocol.js';
import type { Machine, NodeConstants, NodeState } from './protocol/state.js';
import { clusterModelOf } from './refinement.js';
import type { NodeLayout } from './shared/layout.js';
import type { ArgumentCheck } from './shared/rejection.js';

export const generatorInputOf = ({ program, instances, labelLowering }: LoweredSpec): GeneratorInput => ({
  path: program.name.span.source.path,
  instances,
  definitions: labelLowering.definitions,
  constants: [...labelLowering.constants.keys()],
});

const machinesOf = ({ deployment, formulas, nodes, macros }: ClusterLayout): Machine[] => {
  const labelsOf = new Map(
    deployment.lowered.instances.map(({ name, labels }) => [
      name,
      new Map(
        labels.map(({ location, body, span }) => [location, { run: compileBlock(formulas.evaluator, body), span }]),
      ),
    ]),
  );
  const resourceOf = deployment.uses.map((use) => deployment.groups.findIndex(({ uses }) => uses.includes(use)));
  return nodes.map((layout: NodeLayout) => {
    const labels = layout.processes.map(({ instance }) => labelsOf.get(instance) as Machine['labels'][number]);
    const followers = layout.processes.map(({ instance }) =>
      layout.resources.flatMap(({ resource, uses }, i) =>
        resource.model.moved && uses.some((use) => use.instance === instance) ? [i] : [],
      ),
    );
    return { layout, labels, macros, resourceOf, followers };
  });
};

export class Compilation {
  readonly deployment: Deployment;
  readonly #layouts = new Map<string, ClusterLayout>();
  readonly #machinesByLayout = new Map<ClusterLayout, readonly Machine[]>();
  readonly #machines = new WeakMap<NodeState['place'], Machine>();
  readonly #checks = new Map<ClusterLayout, ArgumentCheck>();

  constructor(deployment: Deployment) {
    this.deployment = deployment;
  }

  /** Throws a `TlaError` if the deployment does not fit the cluster. */
  layoutOf({ nodes, isSimulated }: NodeConstants): ClusterLayout {
    const key = `${nodes.length} ${isSimulated}`;
    const layout = this.#layouts.get(key) ?? new ClusterLayout(this.deployment, nodes.length, isSimulated);
    this.#layouts.set(key, layout);
    return layout;
  }

  /** Checks the deployment against a cluster. */
  constantsOf(
    cluster: Pick<ClusterDescription, 'nodes'>,
    isSimulated: boolean,
  ): E.Either<readonly string[], NodeConstants> {
    const constants = { nodes: cluster.nodes.map(({ address }) => address), isSimulated };
    try {
      clusterModelOf(this.layoutOf(constants), constants.nodes);
      return E.right(constants);
    } catch (error) {
      if (error instanceof TlaError) return E.left([explained(error, this.deployment.file).message]);
      throw error;
    }
  }

  machineOf(place: NodeState['place']): Machine {
    const known = this.#machines.get(place);
    if (known !== undefined) return known;
    const layout = this.layoutOf(place);
    const machines = this.#machinesByLayout.get(layout) ?? machinesOf(layout);
    const machine = machines[place.nodes.indexOf(place.me)] as Machine;
    this.#machinesByLayout.set(layout, machines);
    this.#machines.set(place, machine);
    return machine;
  }

  /** The check of untyped arguments, which the host and the protocol share like that of declared types. */
  readonly checkOf = (constants: NodeConstants): ArgumentCheck => {
    const layout = this.layoutOf(constants);
    let check = this.#checks.get(layout);
    if (check === undefined) {
      const { name, lowered } = this.deployment;
      const unchecked = nodeProtocol(name, lowered.instances, (place) => this.machineOf(place));
      check = argumentCheckOf(layout, constants, unchecked);
      this.#checks.set(layout, check);
    }
    return check;
  };

  /** The host code: the module that the section names as `host`, or else freshly generated code. */
  async hostCode(): Promise<CompiledSpec> {
    const entry = this.deployment.section.at('host');
    if (!entry.isGiven) return compiledSpecOf(generatorInputOf(this.deployment.lowered));
    const loaded = await importModule(resolve(dirname(entry.file), entry.text()));
    const createLabels = E.isLeft(loaded) ? entry.refuse(loaded.left) : loaded.right.createLabels;
    return typeof createLabels === 'function'
      ? (createLabels as CompiledSpec)
      : entry.refuse('this module does not export createLabels; write it with ironkeel compile');
  }
}
