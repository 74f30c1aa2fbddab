/** A client's side of RESP, written separately from the gateway's. Strings have one character per byte. */

/** A command's name and arguments. */
export type Words = readonly string[];

/** A scalar with its type byte, such as `+OK` or `$text`, or an aggregate's type byte followed by its items. */
export type Resp = string | readonly Resp[];

/** RESP2's two null replies. That of RESP3 is `_`. */
export const [nullBulk, nullArray] = ['null bulk', 'null array'];

/** A command as an array of bulk strings. */
export const encodeWords = (words: Words): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

const escaped = (char: string): string => (char === '\n' ? '\\n' : `\\x${Buffer.from(char, 'latin1').toString('hex')}`);

const quoted = (word: string): string => {
  if (/^[\w:-]+$/.test(word)) return word;
  return /^[\w' .*]*$/.test(word) ? `'${word.replaceAll("'", "\\'")}'` : `"${word.replace(/\W/g, escaped)}"`;
};

/** A command on one line, as a person would type it. */
export const encodeInline = (words: Words): string => `${words.map(quoted).join(' ')}\r\n`;

/** The reply that starts at `from`, and its end; `undefined` if it is incomplete. */
export const parseReply = (input: string, from = 0): { reply: Resp; end: number } | undefined => {
  const lineEnd = input.indexOf('\r\n', from);
  if (lineEnd < 0) return undefined;
  const line = input.slice(from, lineEnd);
  const [type, size] = [line.charAt(0), Number(line.slice(1))];
  let end = lineEnd + 2;
  if (line === '$-1' || line === '*-1') return { reply: type === '$' ? nullBulk : nullArray, end };
  if (!/^[$=*~%>]\d+$/.test(line)) return { reply: line, end };
  if (type === '$' || type === '=') {
    if (input.length < end + size + 2) return undefined;
    const reply = input.startsWith('\r\n', end + size) ? type + input.slice(end, end + size) : 'unterminated string';
    return { reply, end: end + size + 2 };
  }
  const reply: Resp[] = [type];
  for (let left = type === '%' ? 2 * size : size; left > 0; left--) {
    const item = parseReply(input, end);
    if (item === undefined) return undefined;
    reply.push(item.reply);
    end = item.end;
  }
  return { reply, end };
};
