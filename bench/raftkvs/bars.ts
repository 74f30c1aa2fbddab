/** A bar chart as SVG, in the style of the line plots. */

export interface Bar {
  readonly name: string;
  readonly value: number;
  /** Whether the bar belongs to the system that is compared with. */
  readonly isPeer: boolean;
}

const [width, left, right, top, rowHeight] = [640, 150, 64, 40, 30];

/** Horizontal bars from zero, each labeled with its value. The texts must not contain markup. */
export const barsSvgOf = (title: string, bars: readonly Bar[]): string => {
  const scale = (width - left - right) / Math.max(1, ...bars.map(({ value }) => value));
  const rows = bars.flatMap(({ name, value, isPeer }, i) => {
    const y = top + i * rowHeight;
    const length = Math.round(value * scale);
    return [
      `<text x="${left - 8}" y="${y + 15}" text-anchor="end">${name}</text>`,
      `<rect x="${left}" y="${y}" width="${length}" height="22" fill="${isPeer ? '#d55e00' : '#0072b2'}"/>`,
      `<text x="${left + length + 6}" y="${y + 15}">${value.toLocaleString('en-US')}</text>`,
    ];
  });
  const height = top + bars.length * rowHeight + 8;
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="64" y="22" font-size="15">${title}</text>`,
    ...rows,
    '</svg>',
  ].join('\n')}\n`;
};
