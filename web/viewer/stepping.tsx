/** Stepping and zooming with buttons and keys, for both diagrams. */
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { clamp } from '../shared/page.js';

export interface Stepping {
  /** The items that pass the filters, in ascending order. */
  readonly shown: readonly number[];
  readonly selected: number;
  readonly select: (item: number) => void;
  readonly failing: number | undefined;
  /** Zooms in by 1, or out by -1. */
  readonly zoom: (by: number) => void;
}

/** The first index in `sorted` whose item is at least `item`. */
export const lowerBound = (sorted: readonly number[], item: number): number => {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as number) < item) low = middle + 1;
    else high = middle;
  }
  return low;
};

const move = ({ shown, selected, select }: Stepping, by: number): void => {
  const at = lowerBound(shown, selected);
  // If a filter hides the selected item, `at` is already the next one.
  const item = shown[clamp(at + by - Number(by > 0 && shown[at] !== selected), 0, shown.length - 1)];
  if (item !== undefined) select(item);
};

const moves: Readonly<Record<string, number>> = {
  ArrowDown: 1,
  ArrowRight: 1,
  ArrowUp: -1,
  ArrowLeft: -1,
  PageDown: 10,
  PageUp: -10,
  End: Infinity,
  Home: -Infinity,
};

/** Returns whether the key has a meaning. */
const press = (stepping: Stepping, key: string): boolean => {
  const by = moves[key];
  if (by !== undefined) move(stepping, by);
  else if (key === '+' || key === '=' || key === '-') stepping.zoom(key === '-' ? -1 : 1);
  else if (key === 'f' && stepping.failing !== undefined) stepping.select(stepping.failing);
  else if (key === '/') document.querySelector<HTMLElement>('[type=search], select')?.focus();
  else return false;
  return true;
};

/** The buttons. While they are on the page, the keys work too. */
export const Stepper = ({ stepping, noun }: { readonly stepping: Stepping; readonly noun: string }): VNode => {
  const latest = useRef(stepping);
  latest.current = stepping;
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      // Fields need the same keys. A scrolling panel keeps Page Up and Page Down, so that the keyboard can scroll it.
      const owners = event.key.startsWith('Page') ? 'input, select, .scrolls' : 'input, select';
      const isTaken = (event.target as Element).closest(owners) !== null;
      if (isTaken || event.ctrlKey || event.metaKey || event.altKey) return;
      if (press(latest.current, event.key)) event.preventDefault();
    };
    document.addEventListener('keydown', onKey);
    return () => document.removeEventListener('keydown', onKey);
  }, []);
  const button = (key: string, name: string, text: string): VNode => (
    <button type="button" aria-label={name} title={name} onClick={() => press(stepping, key)}>
      {text}
    </button>
  );
  return (
    <div class="row">
      {button('ArrowUp', `Previous ${noun}`, '‹')}
      {button('ArrowDown', `Next ${noun}`, '›')}
      {stepping.failing !== undefined && button('f', `Failing ${noun}`, `Failing ${noun}`)}
      {button('-', 'Zoom out', '−')}
      {button('+', 'Zoom in', '+')}
    </div>
  );
};

export const KeyHints = (): VNode => (
  <p class="hints muted">
    <kbd>↑</kbd> <kbd>↓</kbd> step · <kbd>Home</kbd> <kbd>End</kbd> jump · <kbd>f</kbd> failure · <kbd>+</kbd>{' '}
    <kbd>−</kbd> zoom · <kbd>/</kbd> filter
  </p>
);
