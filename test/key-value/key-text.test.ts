import { expect, test } from 'vitest';
import { bytesOfKey, textOfKey } from '../../src/key-value/commands.js';

test('the text of a key has its bytes as code units, for keys of every length', () => {
  for (let length = 0; length < 70; length++) {
    const key = Uint8Array.from({ length: length + 1 }, (_, i) => 255 - 37 * i).subarray(1);
    expect(textOfKey(key)).toBe(Buffer.from(key).toString('latin1'));
    expect([...bytesOfKey(textOfKey(key))]).toEqual([...key]);
  }
});
