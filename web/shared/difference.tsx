/** Shows how two values differ. */
import type { VNode } from 'preact';
import type { Difference } from '../../src/web/viewer-model.js';

const wordsOf = (text: string): readonly string[] => text.match(/\w+|\W/g) ?? [];

/** `text`, with the words in which it differs from `other` marked. */
export const Marked = ({ text, other }: { readonly text: string; readonly other: string }): VNode => {
  const [a, b] = [wordsOf(text), wordsOf(other)];
  const shorter = Math.min(a.length, b.length);
  let from = 0;
  while (from < shorter && a[from] === b[from]) from++;
  let tail = 0;
  while (tail < shorter - from && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const middle = a.slice(from, a.length - tail).join('');
  return (
    <>
      {a.slice(0, from).join('')}
      {middle !== '' && <mark>{middle}</mark>}
      {a.slice(a.length - tail).join('')}
    </>
  );
};

/** One entry of a description list, with a value in code. */
export const Pair = ({ name, children }: { readonly name: string; readonly children: VNode | string }): VNode => (
  <>
    <dt>{name}</dt>
    <dd>
      <code>{children}</code>
    </dd>
  </>
);

export const DifferencePairs = ({
  difference: { place, host, protocol },
}: {
  readonly difference: Difference;
}): VNode => {
  const verb = place === undefined ? 'sends' : 'has';
  return (
    <>
      {place !== undefined && <Pair name="In">{place}</Pair>}
      <Pair name={`The host ${verb}`}>
        <Marked text={host} other={protocol} />
      </Pair>
      <Pair name={`The protocol ${verb}`}>
        <Marked text={protocol} other={host} />
      </Pair>
    </>
  );
};
