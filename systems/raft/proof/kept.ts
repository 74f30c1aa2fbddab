// Generated from Crashes.tla by "npx vitest run test/proofs/kept-variables -u". Do not edit.
export const kept = {
  variables: ['term', 'voted', 'asked', 'tally', 'cut', 'offer', 'matched'],
  byChannel: {
    requests: ['term'],
    votes: ['term', 'voted', 'asked'],
    entries: ['term'],
    tips: ['term'],
    acks: ['term', 'matched'],
    snapshots: ['term'],
  },
} as const;
