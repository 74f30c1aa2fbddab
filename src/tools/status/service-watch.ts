/** Logs the progress of a rollout of a user's service. */
import type { ServiceStatus } from '../../refinement/service-control.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Log } from './events.js';

/** A node that has just started needs a moment to receive its peers' announcements. */
const stableLooksMin = 3;

/** Returns the function to call with each new status. */
export const watchService = (log: Log, nameOf: (address: EndPoint) => string): ((now: ServiceStatus) => void) => {
  let [last, looks] = ['', 0];
  return (status) => {
    const { name, active, supported, build, waitingFor, obstacle } = status;
    const key = `${active} ${build} ${waitingFor} ${obstacle}`;
    [last, looks] = [key, key === last ? looks + 1 : 1];
    if (looks !== stableLooksMin) return;
    const names = waitingFor.map(nameOf);
    const stays = `${name} stays at version ${active}${build === undefined ? '' : `, build ${build}`}`;
    const blocked = (why: string) => ({ active, supported, message: `${stays}: ${why}` });
    if (obstacle !== undefined && status.mayQuoteData)
      log('error', 'serviceBlocked', blocked('the switch would fail on the current data'), blocked(obstacle));
    else if (obstacle !== undefined) log('error', 'serviceBlocked', blocked(obstacle));
    else if (active === supported) log('info', 'serviceVersion', { service: name, version: active, build });
    else if (names.length > 0) {
      const message = `${stays} until these members run the same code of version ${supported}: ${names.join(', ')}`;
      log('info', 'serviceWaiting', { active, supported, for: names, message });
    }
  };
};
