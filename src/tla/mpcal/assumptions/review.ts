/** What the command line needs to know about a deployment besides its system. */
import { dirname, relative, resolve } from 'node:path';
import { ClusterLayout } from '../deployment/cluster-layout.js';
import { loadDeployment } from '../deployment/deployment.js';
import { type Assumption, assumptionsOf } from './assumptions.js';

export interface DeploymentReview {
  /** The name of the module. */
  readonly module: string;
  /** The path of the spec, as seen from the working directory. */
  readonly path: string;
  readonly assumptions: readonly Assumption[];
  /** The parameters whose resource is `persistent`. */
  readonly persistent: readonly string[];
}

/** Reviews the cluster configuration at `path`, whose contents are `text`. Throws a `TlaError` or a `TextError`. */
export const reviewDeployment = async (path: string, text: string): Promise<DeploymentReview> => {
  const deployment = await loadDeployment(path, text);
  const nodes = deployment.file.at('nodes');
  const nodeCount = nodes.items().length || nodes.refuse('found no nodes; list at least one');
  const assumptions = assumptionsOf(new ClusterLayout(deployment, nodeCount, false));
  const spec = relative('.', resolve(dirname(path), deployment.file.at('system').text()));
  return { module: deployment.name, path: spec, assumptions, persistent: deployment.persistent };
};
