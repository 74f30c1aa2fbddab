/** A linearizable Jepsen history of a register in which five clients take turns to write and read. */
export const longHistory = (operations: number): string =>
  Array.from({ length: operations }, (_, i) => {
    const [f, value] = i % 2 === 0 ? ['write', i % 5] : ['read', (i - 1) % 5];
    const event = (type: string, shown: unknown) =>
      `{:type :${type}, :f :${f}, :value ${shown}, :time ${i}000, :process ${i % 5}}\n`;
    return event('invoke', f === 'read' ? 'nil' : value) + event('ok', value);
  }).join('');
