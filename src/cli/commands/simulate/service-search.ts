/** The search of a service's own logic, after a campaign of `ironkeel simulate`. */
import type { CampaignResult } from '../../../checks/simulator/campaign/campaign.js';
import { checkedService } from '../../../cluster/registry/subject.js';

const requestsPerRun = 200;

/**
 * Adds the search's verdict to a campaign that passed. A single run is a replay, which stays as it is. `check` is the
 * command that tests the same service.
 */
export const withServiceSearch = async (
  result: CampaignResult,
  system: string,
  application: string | undefined,
  seed: number,
  check: string,
): Promise<{ readonly result: CampaignResult; readonly replay?: string }> => {
  if (result.runs <= 1 || result.found.length > 0 || !result.complete) return { result };
  const service = await checkedService(system, application);
  if (service === undefined) return { result };
  const { searchDoubt, searchService, upTo } = await import('../../../services/search.js');
  const search = searchService(service, seed, upTo(result.runs * requestsPerRun));
  const { finding } = search;
  const doubt = searchDoubt(service, search);
  if (finding === undefined) return { result: doubt === undefined ? result : { inconclusive: doubt, ...result } };
  const place = { seed: finding.seed, node: 'cluster', step: 0, timeMs: 0, stoppedBeforeRelease: undefined, trace: [] };
  return {
    result: { ...result, found: [{ ...finding.violation, check: 'INV', ...place }] },
    replay: `${check} --seed ${finding.seed}`,
  };
};
