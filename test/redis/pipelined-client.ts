/** A client that keeps every detail of a reply, including its RESP type, for comparison with Redis. */
import { connect, type Socket } from 'node:net';
import { command } from './raw-client.js';

/** A command's name and arguments, with one code unit per byte. */
export type Words = readonly string[];

/** A reply. A string starts with its type byte, such as `:1` or `$text`. Nulls are `_`, `null $` and `null *`. */
export type Value = string | { readonly type: string; readonly items: readonly Value[] };

/** The reply that starts at `from`, and its end. If it is incomplete, the length that `text` needs at least. */
const parse = (text: string, from: number): readonly [Value, number] | number => {
  const lineEnd = text.indexOf('\r\n', from);
  if (lineEnd < 0) return text.length + 1;
  const type = text[from] as string;
  let end = lineEnd + 2;
  if (!'$=*~%'.includes(type)) return [text.slice(from, lineEnd), end];
  const length = Number(text.slice(from + 1, lineEnd));
  if (length < 0) return [`null ${type}`, end];
  if (type === '$' || type === '=')
    return end + length + 2 > text.length ? end + length + 2 : [type + text.slice(end, end + length), end + length + 2];
  const items: Value[] = [];
  while (items.length < (type === '%' ? 2 * length : length)) {
    const item = parse(text, end);
    if (typeof item === 'number') return item;
    items.push(item[0]);
    end = item[1];
  }
  return [{ type, items }, end];
};

/** One connection, to a TCP port on loopback or to a Unix socket. */
export class PipelinedClient {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<string>;
  #text = '';

  constructor(address: number | string) {
    this.#socket = typeof address === 'string' ? connect(address) : connect(address, '127.0.0.1');
    this.#socket.setNoDelay(true).setEncoding('latin1');
    this.#chunks = this.#socket[Symbol.asyncIterator]();
  }

  /** Sends all commands at once and returns their replies. One call at a time. */
  async send(commands: readonly Words[]): Promise<Value[]> {
    this.#socket.write(commands.map((words) => command(...words)).join(''), 'latin1');
    const replies: Value[] = [];
    while (replies.length < commands.length) {
      const parsed = parse(this.#text, 0);
      if (typeof parsed === 'number') {
        while (this.#text.length < parsed) {
          const chunk = await this.#chunks.next();
          if (chunk.done === true) throw new Error(`disconnected before the reply to ${commands[replies.length]}`);
          this.#text += chunk.value;
        }
      } else {
        replies.push(parsed[0]);
        this.#text = this.#text.slice(parsed[1]);
      }
    }
    return replies;
  }

  /** Sends one command and returns its reply. */
  async ask(...words: Words): Promise<Value> {
    return (await this.send([words]))[0] as Value;
  }

  /** Aborts a TCP connection. After `close`, the gateway would still wait to answer the commands in flight. */
  reset(): void {
    this.#socket.resetAndDestroy();
  }

  close(): void {
    this.#socket.destroy();
  }
}
