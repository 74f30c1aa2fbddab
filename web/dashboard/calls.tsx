/** The form of `ironkeel dev` that calls a request. */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { CallReply, Development } from '../../src/cli/dev/model.js';
import { addressOf, classes, fetchJson } from '../shared/page.js';
import { type Draft, fieldsOf, wordsOf } from './drafts.js';
import { Field } from './field.js';
import './calls.css';

interface Call {
  readonly id: number;
  readonly request: string;
  /** Absent until the reply arrives. */
  readonly result?: CallReply;
}

const callsMax = 20;

/** The arguments travel in the address, and the server takes 16 KiB of headers. */
const addressLengthMax = 12_000;

const send = async (name: string, words: readonly string[]): Promise<CallReply> => {
  const address = addressOf('call', { name, words: JSON.stringify(words) });
  if (address.length > addressLengthMax)
    return { ok: false, lines: ['The arguments are too long for this form. Use ironkeel client.'] };
  return fetchJson<CallReply>(address, 'POST').catch(({ message }: Error) => ({ ok: false, lines: [message] }));
};

/** The newest reply comes first, so each call scrolls to the top. */
const Replies = ({ calls }: { readonly calls: readonly Call[] }): VNode => {
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => list.current?.scrollTo(0, 0), [calls[0]]);
  return (
    <div ref={list} class="replies" role="log" aria-label="Replies" tabIndex={calls.length === 0 ? undefined : 0}>
      {calls.map(({ id, request, result }) => (
        <div key={id}>
          <code class="muted">{request}</code>
          <samp class={classes(result?.ok === false && 'failed')}>
            {result?.lines.join('\n') ?? 'Waiting for the reply…'}
          </samp>
        </div>
      ))}
    </div>
  );
};

/** The second click of a double click would repeat a write. */
const firstClickOnly = (event: MouseEvent): void => {
  if (event.detail > 1) event.preventDefault();
};

export const Calls = ({ requests }: Pick<Development, 'requests'>): VNode | null => {
  const [chosen, setChosen] = useState<string>();
  /** By request and argument, so that they outlast a reload and a change of the request. */
  const [drafts, setDrafts] = useState<Readonly<Record<string, Draft>>>({});
  const [calls, setCalls] = useState<readonly Call[]>([]);
  const lastId = useRef(0);
  const request = requests.find(({ name }) => name === chosen) ?? requests[0];
  if (request === undefined) return null;
  const fields = fieldsOf(request).map((field, i) => {
    const key = `${request.name} ${i} ${field.name}`;
    return { ...field, key, draft: drafts[key] ?? {} };
  });
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const words = wordsOf(
      request,
      fields.map(({ draft }) => draft),
    );
    const shown = words.map((word) => (/^(\S+|["[{].*)$/.test(word) ? word : JSON.stringify(word)));
    const call = { id: ++lastId.current, request: [request.name, ...shown].join(' ') };
    setCalls((earlier) => [call, ...earlier].slice(0, callsMax));
    const result = await send(request.name, words);
    setCalls((all) => all.map((one) => (one === call ? { ...call, result } : one)));
  };
  return (
    <section class="card calls" aria-label="Call a request">
      <form onSubmit={submit}>
        <label>
          <span>Request</span>
          <select value={request.name} onChange={({ currentTarget }) => setChosen(currentTarget.value)}>
            {requests.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        {fields.map(({ key, ...field }) => (
          <Field key={key} {...field} onChange={(draft) => setDrafts((all) => ({ ...all, [key]: draft }))} />
        ))}
        <button type="submit" class="primary" onClick={firstClickOnly}>
          Call
        </button>
      </form>
      <Replies calls={calls} />
    </section>
  );
};
