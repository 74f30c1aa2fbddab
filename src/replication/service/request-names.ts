/** Names a service's requests for the limits of keys, without running any of the user's code. */
import type { ServiceCode } from '../../operations/builds/service-code.js';
import { requestNameIn } from '../../services/logged-request.js';
import { textOf } from '../../services/machine.js';
import type { NamesRequests } from '../key-limits.js';
import { activeDefinition } from './execution.js';

export const requestNames = (code: ServiceCode): NamesRequests => ({
  requestIn: (app, operation) => {
    const name = requestNameIn(textOf(operation));
    // The cluster may switch to the configured code between this test and the execution.
    const declared = [activeDefinition(code, app), code.configured.latest].flatMap(
      ({ requests }) => requests.get(name) ?? [],
    );
    return { name, isRead: declared.length > 0 && declared.every(({ isRead }) => isRead) };
  },
});
