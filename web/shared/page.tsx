/** What both pages share: their data, their requests, and the top bar. */
import { type ComponentChildren, type RefObject, render, type VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import './base.css';

/** Renders the page from the JSON that the server put in it. */
export const start = <Data,>(page: (data: Data) => VNode): void => {
  const data = JSON.parse(document.getElementById('data')?.textContent ?? 'null') as Data;
  render(page(data), document.getElementById('app') as HTMLElement);
};

export const token: string | null = new URLSearchParams(location.search).get('token');

/** A relative address on the page's server, so that it also works below a proxy's path. */
export const addressOf = (path: string, query: Readonly<Record<string, string | number>> = {}): string => {
  const entries = Object.entries({ ...query, ...(token !== null && { token }) });
  return `${path}?${new URLSearchParams(entries.map(([name, value]) => [name, String(value)]))}`;
};

/** The JSON of a reply. Throws an error whose message is a sentence for the user. */
export const fetchJson = async <A,>(address: string, method = 'GET'): Promise<A> => {
  const response = await fetch(address, { method, signal: AbortSignal.timeout(90_000) }).catch(() => {
    throw new Error('The server does not answer. Check that the command is still running.');
  });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as A;
};

export const formatCount = (value: number): string => Math.round(value).toLocaleString('en-US');

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** `text` in at most `length` characters. Its end stays, because names often differ only there. */
export const cut = (text: string, length: number): string => {
  const tail = Math.floor(length / 2);
  return text.length > length ? `${text.slice(0, length - tail - 1)}…${text.slice(text.length - tail)}` : text;
};

export const clamp = (value: number, low: number, high: number): number => Math.max(low, Math.min(high, value));

export const classes = (...names: readonly (string | false | undefined)[]): string => names.filter(Boolean).join(' ');

export interface Viewport {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

/** The visible part of an element, kept up to date as it scrolls and changes size. */
export const useViewport = (ref: RefObject<HTMLElement | null>): Viewport => {
  const [viewport, setViewport] = useState<Viewport>({ left: 0, top: 0, width: 0, height: 0 });
  useLayoutEffect(() => {
    const box = ref.current as HTMLElement;
    const update = (): void =>
      setViewport({ left: box.scrollLeft, top: box.scrollTop, width: box.clientWidth, height: box.clientHeight });
    const observer = new ResizeObserver(update);
    observer.observe(box);
    box.addEventListener('scroll', update, { passive: true });
    update();
    return () => {
      observer.disconnect();
      box.removeEventListener('scroll', update);
    };
  }, [ref]);
  return viewport;
};

export const TopBar = ({ children }: { readonly children: ComponentChildren }): VNode => (
  <header class="top">
    <span class="brand">
      <svg viewBox="0 0 24 24" aria-hidden="true">
        <path d="M2 5h20l-2 4H4zM5 11h14l-2.500 4h-9zM10 17h4l-2 6z" />
      </svg>
      Ironkeel
    </span>
    {children}
  </header>
);

export const Facts = ({ facts }: { readonly facts: readonly string[] }): VNode => (
  <ul class="facts">
    {facts.map((fact) => (
      <li key={fact}>{fact}</li>
    ))}
  </ul>
);
