/** The file that shows whether the directory is a copy (copy-mark.ts). */
export const placeFile = 'place';
