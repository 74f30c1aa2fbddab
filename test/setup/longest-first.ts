/** A clean checkout has no timings, and a long file that starts last would leave the other workers idle. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** From the list that .ci/run prints. */
const longest = [
  'code-changes/libraries.integration',
  'contract/processes.integration',
  'web/pages.integration',
  'guides/guides.integration',
  'upgrade/rolling.integration',
  'code-changes/nodes.integration',
  'proofs/theorems.integration',
  'code-changes/open-builds.integration',
  'code-changes/builds.integration',
  'cli/simulate.integration',
  'service/versions.integration',
  'upgrade/programs.integration',
  'service/job-queue.package',
  'package/tutorial.package',
  'code-changes/deployments.package',
  'upgrade/switchover.integration',
  'plants/share.integration',
  'package/consumers.package',
  'package/new.package',
  'contract/refinement.smoke',
  'contract/refinement-examples.system',
  'upgrade/saved-runs.system',
  'upgrade/data-directories.system',
  'proofs/modules.system',
  'ironrsm/disk-losses.system',
  'ironkv/goals.system',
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
