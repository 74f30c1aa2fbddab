import { S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';

const reading = { sensor: S.union(S.nat, S.text(8)), value: S.float, unit: S.optional(S.text(4)) };

export const api = service({
  name: 'readings',
  init: [],
  requests: {
    record: { args: reading, apply: (readings, args) => [[...readings, args].slice(-16), 'ok'] },
    list: { returns: S.list(S.struct(reading), 16), read: (readings) => readings },
  },
});

export default raft(api);
