/** A clean checkout has no timings, and a long file that starts last would leave the other workers idle. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** From the list that `npm run test:costs` prints. */
const longest = [
  'counts/counts.integration',
  'web/pages.integration',
  'contract/processes.integration',
  'confirmation/nodes.integration',
  'code-changes/changed-inputs.integration',
  'service/forms.integration',
  'guides/guides.integration',
  'upgrade/rolling.integration',
  'code-changes/nodes.integration',
  'code-changes/builds.integration',
  'code-changes/open-builds.integration',
  'service/versions.integration',
  'upgrade/programs.integration',
  'code-changes/libraries.integration',
  'plants/share.integration',
  'cli/simulate.integration',
  'proofs/plants.integration',
  'package/tutorial.package',
  'package/new.package',
  'package/consumers.package',
  'code-changes/installed.package',
  'upgrade/fixture-versions',
  'upgrade/data-directories.system',
  'confirmation/simulation.system',
  'ironkv/gateway-simulation.system',
  'contract/refinement-examples.system',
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
