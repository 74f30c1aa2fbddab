// Generated from Crashes.tla by "npx vitest run test/proofs/kept-variables -u". Do not edit.
export const kept = {
  variables: ['config', 'maxBal', 'start', 'log', 'lead'],
  byChannel: {
    promises: ['config', 'maxBal', 'start', 'log'],
    proposals: ['config', 'log', 'lead'],
    votes: ['config', 'maxBal', 'log'],
    supplies: [],
    states: [],
    rounds: ['config', 'lead'],
    confirmations: ['config', 'maxBal'],
    answers: ['config', 'lead'],
  },
} as const;
