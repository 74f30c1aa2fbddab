/** The lines that name a trace which `explore --traces` has written. */
import { printable } from '../../../platform/text/printable.js';
import { shellWord } from '../../../platform/text/quote.js';

export const announceTrace = (path: string): void => {
  process.stdout.write(
    `${printable(`saved in ${path}`)}\n${printable(`inspect it: ironkeel view ${shellWord(path)}`)}\n`,
  );
};
