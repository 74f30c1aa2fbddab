/** Parses the flags that `serve` shares with etcd. */
import type { Retention } from '../../etcd/gateway/auto-compaction.js';
import { UsageError } from '../../platform/outcome.js';

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** A duration such as `1h30m`, or `NaN`. */
const durationMs = (text: string): number => {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/gy)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return Number.NaN;
  return parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (unitMs[unit] ?? 0), 0);
};

/** `undefined` if automatic compaction is off. Throws a `UsageError` for a bad value. */
export const retentionOf = (mode = 'periodic', text = '0'): Retention | undefined => {
  if (mode !== 'periodic' && mode !== 'revision')
    throw new UsageError(`--etcd-auto-compaction-mode takes periodic or revision, not "${mode}".`);
  const isWhole = /^\d{1,15}$/.test(text);
  if (mode === 'revision') {
    if (!isWhole)
      throw new UsageError(`--etcd-auto-compaction-retention takes a number of revisions in this mode, not "${text}".`);
    return Number(text) === 0 ? undefined : { revisions: Number(text) };
  }
  const ms = durationMs(isWhole ? `${text}h` : text);
  if (!Number.isFinite(ms))
    throw new UsageError(`--etcd-auto-compaction-retention takes hours, or a duration such as 30m, not "${text}".`);
  return ms === 0 ? undefined : { ms };
};

/** The store refuses a longer announcement. */
const urlsLengthMax = 300;

/** Throws a `UsageError` unless `text` is a comma-separated list of URLs that clients can dial. */
export const checkClientUrls = (text: string): void => {
  const flag = '--etcd-advertise-client-urls';
  if (text.length > urlsLengthMax)
    throw new UsageError(`${flag} takes at most ${urlsLengthMax} characters, not ${text.length}.`);
  for (const url of text.split(','))
    if (!/^https?:\/\/(\[[\da-fA-F:.]+\]|[\w.-]+):[1-9]\d*$/.test(url) || !URL.canParse(url))
      throw new UsageError(`${flag} takes URLs of the form http://HOST:PORT or https://HOST:PORT, not "${url}".`);
};
