/** What clients of the write-once register may observe. */
import { S, service } from 'ironkeel';

export const value = S.text(64);

export const api = service({
  name: 'register',
  init: null as string | null,
  requests: {
    propose: { args: { value }, returns: value, apply: (chosen, { value }) => [chosen ?? value, chosen ?? value] },
  },
});
