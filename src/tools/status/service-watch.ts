/** Logs the progress of a rollout of a user's service. */
import type { ServiceStatus } from '../../node/service-rollout.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Log } from './events.js';

/** A node that has just started needs a moment to receive its peers' announcements. */
const stableLooksMin = 3;

/** Returns the function to call with each new status. */
export const watchService = (log: Log, nameOf: (address: EndPoint) => string): ((now: ServiceStatus) => void) => {
  let [last, looks] = ['', 0];
  return (status) => {
    const { name, active, supported, build, pendingBuild, changedInputs, differsFrom, waitingFor, obstacle } = status;
    const key = `${active} ${build} ${pendingBuild} ${waitingFor} ${obstacle} ${differsFrom}`;
    [last, looks] = [key, key === last ? looks + 1 : 1];
    if (looks !== stableLooksMin) return;
    const names = waitingFor.map(nameOf);
    const stays = `${name} stays at version ${active}${build === undefined ? '' : `, build ${build}`}`;
    const cause = differsFrom && `, because its samples differ from those of ${differsFrom.map(nameOf).join(', ')}`;
    const blocked = (why: string) => ({ active, supported, message: `${stays}${cause ?? ''}: ${why}` });
    if (obstacle !== undefined && status.mayQuoteData)
      log('error', 'serviceBlocked', blocked('the switch would fail on the current data'), blocked(obstacle));
    else if (obstacle !== undefined) log('error', 'serviceBlocked', blocked(obstacle));
    else if (active === supported && pendingBuild === undefined)
      log('info', 'serviceVersion', { service: name, version: active, build });
    else if (names.length > 0) {
      const awaited =
        pendingBuild === undefined
          ? `the same code of version ${supported}`
          : `build ${pendingBuild} of version ${supported}`;
      const message = changedInputs
        ? `${name} keeps its earlier inputs until these members restart with a change of ${changedInputs.slice(0, 3).join(', ')}: ${names.join(', ')}`
        : `${stays} until these members run ${awaited}: ${names.join(', ')}`;
      log('info', 'serviceWaiting', { active, supported, for: names, message });
    }
  };
};
