/** Sizes for people. */

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Such as `41.6 MiB`. */
export const byteWords = (bytes: number): string => {
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${units[power]}`;
};

/** Such as `12% of 780.8 MiB`. */
export const quotaWords = ({ usedBytes, limitBytes }: Readonly<Record<'usedBytes' | 'limitBytes', number>>): string =>
  `${Math.floor((100 * usedBytes) / limitBytes)}% of ${byteWords(limitBytes)}`;
