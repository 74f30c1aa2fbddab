/** The form of `ironkeel dev` that calls a request, and its notice about code that does not run. */
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { CallReply, Development, RequestForm } from '../../src/cli/dev/model.js';
import { addressOf, classes, fetchJson } from '../shared/page.js';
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

const isOptional = (name: string): boolean => name.startsWith('[');
const isVariadic = (name: string): boolean => /\.\.\.\]?$/.test(name);

const hintFor = (name: string): string | undefined => {
  if (isVariadic(name)) return 'separated by spaces';
  return isOptional(name) ? 'optional' : undefined;
};

/** The words of `ironkeel client`, in which `_` skips an optional argument. */
const wordsOf = ({ args }: RequestForm, values: readonly string[]): readonly string[] => {
  const count = args.findLastIndex((name, i) => !isOptional(name) || values[i] !== '') + 1;
  return args.slice(0, count).flatMap((name, i) => {
    const value = values[i] ?? '';
    if (isVariadic(name)) return value.split(/\s+/).filter(Boolean);
    return value === '' && isOptional(name) ? '_' : value;
  });
};

const send = async (name: string, words: readonly string[]): Promise<CallReply> => {
  const address = addressOf('call', { name, words: JSON.stringify(words) });
  if (address.length > addressLengthMax)
    return { ok: false, lines: ['The arguments are too long for this form. Use ironkeel client.'] };
  return fetchJson<CallReply>(address, 'POST').catch(({ message }: Error) => ({ ok: false, lines: [message] }));
};

const Replies = ({ calls }: { readonly calls: readonly Call[] }): VNode => (
  <div class="replies" role="log" aria-label="Replies" tabIndex={calls.length === 0 ? undefined : 0}>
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

const CallForm = ({ requests }: Pick<Development, 'requests'>): VNode | null => {
  const [chosen, setChosen] = useState<string>();
  /** By request and argument, so that they outlast a reload and a change of the request. */
  const [typed, setTyped] = useState<Readonly<Record<string, string>>>({});
  const [calls, setCalls] = useState<readonly Call[]>([]);
  const lastId = useRef(0);
  const request = requests.find(({ name }) => name === chosen) ?? requests[0];
  if (request === undefined) return null;
  const keys = request.args.map((arg, i) => `${request.name} ${i} ${arg}`);
  const values = keys.map((key) => typed[key] ?? '');
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const words = wordsOf(request, values);
    const shown = words.map((word) => (/^\S+$/.test(word) ? word : JSON.stringify(word)));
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
        {request.args.map((arg, i) => (
          <label key={keys[i]}>
            <span>{arg.replace(/[[\].]/g, '').toLowerCase()}</span>
            <input
              value={values[i]}
              placeholder={hintFor(arg)}
              autocomplete="off"
              spellcheck={false}
              onInput={({ currentTarget: { value } }) => setTyped((all) => ({ ...all, [keys[i] as string]: value }))}
            />
          </label>
        ))}
        <button type="submit" class="primary">
          Call
        </button>
      </form>
      <Replies calls={calls} />
    </section>
  );
};

export const Calls = ({ development: { requests, notice } }: { readonly development: Development }): VNode => (
  <>
    {notice !== undefined && (
      <section class="banner warn unsaved" role="alert">
        <h2>The cluster does not run the saved code</h2>
        <samp>{notice.join('\n')}</samp>
      </section>
    )}
    <CallForm requests={requests} />
  </>
);
