/** The command line that repeats a check, for the reports of `check` and `simulate`. */
import { shellWord } from '../../../platform/text/quote.js';

/** `subject` and `application` are as the user gave them: a service's module needs no engine in front of it. */
export const checkCommand = (subject: string, application?: string): string =>
  ['ironkeel', 'check', subject, ...(application === undefined ? [] : ['--application', application])]
    .map(shellWord)
    .join(' ');
