/** A report whose first line is known only at its end. */
import { printableLines } from '../../platform/text/printable.js';

/** The stream for a report. */
interface ReportOutput {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

/**
 * Holds the lines back until the headline is known. On a terminal, a person follows the work and then reads the bottom
 * of the screen, so lines appear at once and the headline comes last.
 */
export class HeldReport {
  readonly #output: ReportOutput;
  readonly #held: string[] = [];

  constructor(output: ReportOutput = process.stdout) {
    this.#output = output;
  }

  readonly say = (text: string): void => {
    if (this.#output.isTTY === true) this.#write(text);
    else this.#held.push(text);
  };

  /** Prints the headline, if there is one, and the lines that were held back. */
  end(headline?: string): void {
    if (headline !== undefined) this.#write(headline);
    for (const text of this.#held.splice(0)) this.#write(text);
  }

  #write(text: string): void {
    this.#output.write(`${printableLines(text)}\n`);
  }
}
