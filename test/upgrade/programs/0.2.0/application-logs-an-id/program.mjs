import { randomUUID } from 'node:crypto';

export default {
  name: 'visits',
  version: 1,
  initial: 0,
  requests: ['visit'],
  apply: (visits) => {
    console.log(JSON.stringify({ trace: randomUUID(), at: new Date(), visits }));
    return { state: visits + 1, reply: new TextEncoder().encode(String(visits + 1)) };
  },
};
