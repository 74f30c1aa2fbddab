/** A clean checkout has no timings, and a long file that starts last would leave the other workers idle. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** From the list that `npm run test:costs` prints. */
const longest = [
  'counts/counts.integration',
  'web/pages.integration',
  'guides/deploy.integration',
  'contract/processes.integration',
  'upgrade/comparison/last-release.integration',
  'plants/share.integration',
  'proofs/plants.integration',
  'cli/verdicts.integration',
  'upgrade/programs.integration',
  'code-changes/libraries.integration',
  'cli/simulate.integration',
  'package/new.package',
  'package/help-examples.package',
  'package/tutorial.package',
  'package/consumers.package',
  'upgrade/fixture-versions',
  'prover/claims.system',
  'upgrade/data-directories.system',
  'confirmation/simulation.system',
  'prover/generated.system',
  'contract/refinement-others.system',
  'contract/refinement-examples.system',
  'ironkv/gateway-simulation.system',
  'checks/simulator/simulation-campaign.system',
  'checks/counterexamples/schedule-clients.system',
  'checks/simulator/links.system',
  'upgrade/formats.system',
];

const rankOf = ({ moduleId }: TestSpecification): number => {
  const place = longest.findIndex((name) => moduleId.endsWith(`/test/${name}.test.ts`));
  return place < 0 ? longest.length : place;
};

/** Starts each tier with its longest files. Tiers stay together, because a worker is reused only within one. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return sorted.sort((a, b) => a.project.name.localeCompare(b.project.name) || rankOf(a) - rankOf(b));
  }
}
