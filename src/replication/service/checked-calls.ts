/** Runs a service's requests and timers under the checks of purity, and fails those that are not deterministic. */

import type { ServiceCode } from '../../operations/builds/service-code.js';
import { applyWords } from '../../protocol/purity/machine.js';
import { pureStep } from '../../protocol/purity/pure.js';
import { jsonOf } from '../../services/language.js';
import { requestOf } from '../../services/logged-request.js';
import { bytesOf } from '../../services/machine.js';
import { failsAlone, nondeterminismFailure } from '../../services/nondeterminism.js';
import { E } from '../../spec/prelude.js';
import type { AnyApplication } from '../shared/application.js';
import { activeDefinition, fireTimers, timersPerTickMax, withTimerFailed } from './execution.js';
import { recorded, withReply } from './history.js';
import { isManaged, type ManagedState, recordsAborts } from './state.js';
import { firstTimer } from './timers.js';

/** Under earlier protocol versions, the node stops. */
const containsNondeterminism = (app: unknown): app is ManagedState => isManaged(app) && recordsAborts(app);

/** `checked`, which throws an `ImpureStep` for such a request, with a failure in its place. */
export const applyingAlone =
  (code: ServiceCode, checked: AnyApplication['apply']): AnyApplication['apply'] =>
  (app, operation, nowMs) => {
    try {
      return checked(app, operation, nowMs);
    } catch (error) {
      if (!failsAlone(error, 'apply') || !containsNondeterminism(app)) throw error;
      const service = activeDefinition(code, app);
      const request = requestOf(service, operation);
      if (E.isLeft(request)) throw error;
      const { tag } = request.right;
      const definition = service.requests.get(tag);
      return {
        state: definition?.isRead ? app : withReply(app, app, tag, 'failed'),
        reply: bytesOf(jsonOf(nondeterminismFailure(service.name, tag, error))),
        timeless: definition?.isTimed !== true,
      };
    }
  };

const timerWords = applyWords("a timer's request");

/** Returns the function that fires the due timers. One that is not deterministic is kept for a retry. */
export const checkedTick = (code: ServiceCode): ((app: ManagedState, nowMs: number) => ManagedState) => {
  const fire = pureStep(timerWords, (app: ManagedState, nowMs: number, countMax: number) => ({
    state: fireTimers(code, app, nowMs, countMax),
  }));
  const fireEach = (before: ManagedState, nowMs: number): ManagedState => {
    let app = before;
    for (let count = 0; count < timersPerTickMax; count++) {
      const timer = firstTimer(app.timers);
      if (timer === undefined || timer.dueMs >= nowMs) break;
      try {
        app = fire(app, nowMs, 1).state;
      } catch (error) {
        if (!failsAlone(error, timerWords.name)) throw error;
        nondeterminismFailure(code.configured.latest.name, timer.request.tag, error);
        app = recorded(app, withTimerFailed(app, timer, 'nondeterministic', nowMs), 'a timer');
      }
    }
    return app;
  };
  return (app, nowMs) => {
    try {
      return fire(app, nowMs, timersPerTickMax).state;
    } catch (error) {
      if (!failsAlone(error, timerWords.name) || !containsNondeterminism(app)) throw error;
      return fireEach(app, nowMs);
    }
  };
};
