/** Finds the steps that mention a text, on the server or in the data of a self-contained page. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { matcherOf, searchable } from '../../src/web/step-search.js';
import type { Embedded, TraceView } from '../../src/web/viewer-model.js';
import { addressOf, fetchJson } from '../shared/page.js';

/** The server is asked once the reader pauses. */
const pauseMs = 150;

export interface Search {
  /** `undefined` if every step passes. */
  readonly found: ReadonlySet<number> | undefined;
  /** Why `found` does not belong to the text yet. */
  readonly pending?: string;
}

/** A step without a text is still found by the names of its actions and messages. */
const foundIn = ({ steps, arrows, labels }: TraceView, { texts }: Embedded, text: string): ReadonlySet<number> => {
  const matches = matcherOf(text);
  const named = labels.map((label) => matches(searchable(label)));
  const found = new Set(
    steps.label.keys().filter((at) => named[steps.label[at] as number] || matches(texts[at] ?? '')),
  );
  for (const [i, label] of arrows.label.entries())
    if (named[label]) found.add(arrows.from[i] as number).add(arrows.to[i] as number);
  return found;
};

export const useSearch = (view: TraceView, embedded: Embedded | undefined, text: string): Search => {
  const isEmpty = text.trim() === '';
  const [reply, setReply] = useState<Search & { readonly text: string }>();
  const local = useMemo(
    () => (embedded === undefined || isEmpty ? undefined : foundIn(view, embedded, text)),
    [view, embedded, text, isEmpty],
  );
  useEffect(() => {
    if (embedded !== undefined || isEmpty) return undefined;
    let isCurrent = true;
    const keep = (search: Search): void => void (isCurrent && setReply({ ...search, text }));
    const timer = setTimeout(() => {
      fetchJson<readonly number[]>(addressOf('search', { text })).then(
        (steps) => keep({ found: new Set(steps) }),
        (error: Error) => keep({ found: undefined, pending: error.message }),
      );
    }, pauseMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [embedded, text, isEmpty]);
  if (embedded !== undefined || isEmpty) return { found: local };
  return reply?.text === text ? reply : { found: reply?.found, pending: 'Searching…' };
};
