/**
 * Checks the outcomes that clients report against the executions on the hosts. The linearizability checker notices a
 * wrong "not executed" only if a later read happens to see the write.
 */
import type { Violation } from '../../spec/check.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import type { ReplyCheck } from './reply-check.js';

interface Row {
  readonly client: EndPoint;
  readonly request: string;
  asked: number;
  notExecuted: number;
  executed: number;
}

/** Equal requests of one client machine share a row. */
export class OutcomeLedger implements ReplyCheck {
  readonly #rows = new Map<string, Row>();
  #refusals = 0;

  readonly selfTests = {
    'an executed request with the outcome "not executed"': (): void => {
      const [client, request] = [endPoint('10.9.9.9:1'), Uint8Array.of(0)];
      this.asked(client, request)();
      this.executed(client, request);
    },
  };

  /** Returns the function to call if the client reports that the request was not executed. */
  asked(client: EndPoint, bytes: Uint8Array): () => void {
    const request = Buffer.from(bytes).toString('hex');
    const row = this.#rows.get(`${client} ${request}`) ?? { client, request, asked: 0, notExecuted: 0, executed: 0 };
    this.#rows.set(`${client} ${request}`, row);
    row.asked++;
    return () => {
      row.notExecuted++;
      this.#refusals++;
    };
  }

  executed(client: EndPoint, bytes: Uint8Array): void {
    const row = this.#rows.get(`${client} ${Buffer.from(bytes).toString('hex')}`);
    if (row !== undefined) row.executed++;
  }

  judge(): Violation | undefined {
    const row = [...this.#rows.values()].find(({ asked, notExecuted, executed }) => executed > asked - notExecuted);
    const rule = 'a request is executed at most once, and never if its client reports "not executed"';
    return row && { code: 'NOT_LINEARIZABLE', rule, evidence: { ...row } };
  }

  counts(): Readonly<Record<string, number>> {
    return { 'outcome "not executed" confirmed': this.#refusals };
  }
}
