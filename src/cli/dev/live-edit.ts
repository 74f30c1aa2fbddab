/** Lets a running node of `ironkeel dev` take an edit of its service. */
import { subscribe } from 'node:diagnostics_channel';
import { setTimeout as sleep } from 'node:timers/promises';
import { type StartedService, startedServiceChannel } from '../../refinement/service-control.js';
import { E } from '../../spec/prelude.js';

const pollMs = 10;

/** After this long, a restart of the nodes shows what is in the way. */
const takeOverMsMax = 10_000;

let service: StartedService | undefined;
let edits = 0;

subscribe(startedServiceChannel, (started) => {
  service = started as StartedService;
});

/** Loads the service at `place`, and gives it to the node. Returns whether it fits. */
export const loadEdit = async (place: string): Promise<boolean> => {
  const { applicationApart } = await import('../../replication/applications.js');
  const { serviceCodeOf } = await import('../../operations/builds/service-code.js');
  const loaded = await applicationApart(place, `edit-${++edits}`);
  if (E.isLeft(loaded)) return false;
  const code = serviceCodeOf(loaded.right);
  return code !== undefined && service?.replaceCode?.(Reflect.get(loaded.right, 'api'), code.configured.id) === true;
};

/** Resolves with `true` once the log names this node's code and its latest version, and otherwise with `false`. */
export const hasTakenOver = async (): Promise<boolean> => {
  for (const endMs = performance.now() + takeOverMsMax; performance.now() < endMs; await sleep(pollMs)) {
    const status = service?.status;
    if (status === undefined || status.obstacle !== undefined) return false;
    if (status.pendingBuild === undefined && status.active === status.supported) return true;
  }
  return false;
};
