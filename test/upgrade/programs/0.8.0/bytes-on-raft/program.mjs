import { S, service } from 'ironkeel';

// The Buffer comes back as a plain Uint8Array. Raft confirms the results by default, and its files are compact.
export default service({
  name: 'notes',
  init: { text: new Uint8Array() },
  requests: {
    append: {
      args: { word: S.text(16) },
      returns: S.nat,
      apply: (state, { word }) => {
        const text = Buffer.concat([state.text, Buffer.from(word)]).subarray(-1000);
        return [{ text }, text.length];
      },
    },
    text: { returns: S.text(1000), read: ({ text }) => Buffer.from(text).toString() },
  },
});
