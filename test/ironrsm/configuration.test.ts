/** The configuration of IronRSM: defaults, and one sentence for what no single parameter shows. */
import { describe, expect, it } from 'vitest';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { ironrsmConstants } from '../../systems/ironrsm/nodes.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';

const nodes = ['10.0.0.1:7000', '10.0.0.2:7000', '10.0.0.3:7000'].map((address, i) => ({
  id: `r${i}`,
  address: endPoint(address),
}));

const described = (parameters: Readonly<Record<string, number>>, application = 'kv') =>
  ironrsmConstants({ application, nodes, parameters });

const mistakes = (...args: Parameters<typeof described>): readonly string[] => {
  const made = described(...args);
  return E.isLeft(made) ? made.left : [];
};

describe('a configuration', () => {
  it('has consistent defaults, and accepts overrides', () => {
    expect(described({ pipelineMax: 3 })).toMatchObject({ right: { parameters: { pipelineMax: 3 } } });
    expect(mistakes({})).toEqual([]);
  });

  it('says which parameters contradict each other', () => {
    expect(mistakes({ viewTimeoutMs: 3000, viewTimeoutMsMax: 2000 })).toEqual([
      'viewTimeoutMs (3000) must not exceed viewTimeoutMsMax (2000)',
    ]);
    expect(mistakes({ retransmitPeriodMs: 3000, retransmitPeriodMsMax: 2000 })).toEqual([
      'retransmitPeriodMs (3000) must not exceed retransmitPeriodMsMax (2000)',
    ]);
    expect(mistakes({ heartbeatPeriodMs: 300, viewTimeoutMs: 500 })[0]).toContain('must be at least twice heartbeat');
    expect(mistakes({ logLengthMax: 100, catchUpOpsMax: 101, pipelineMax: 99 })).toEqual([
      'catchUpOpsMax (101) must not exceed logLengthMax (100)',
    ]);
    expect(mistakes({ logLengthMax: 100, catchUpOpsMax: 100, pipelineMax: 100 })).toEqual([
      'pipelineMax (100) must be below logLengthMax (100)',
    ]);
    expect(mistakes({ logLengthMax: 100, catchUpOpsMax: 100, pipelineMax: 99 })).toEqual([]);
  });

  it('lists the available applications and parameters', () => {
    expect(mistakes({}, 'kw')[0]).toContain('application must be one of');
    for (const application of ['toString', '__proto__']) expect(mistakes({}, application)).toHaveLength(1);
    for (const parameter of ['logLength', 'toString'])
      expect(mistakes({ [parameter]: 1 })).toEqual([
        expect.stringMatching(`^unknown parameter "${parameter}": choose from logLengthMax, `),
      ]);
  });

  it('has each parameter within its range', () => {
    expect(mistakes({ ...defaultParameters })).toEqual([]);
    expect(mistakes({ receiveMax: -1, pipelineMax: 1.5, sessionsMax: Number.NaN })).toEqual([
      'receiveMax must be a whole number from 1 to 65536, but is -1',
      'pipelineMax must be a whole number from 1 to 1024, but is 1.5',
      'sessionsMax must be a whole number from 1 to 1048576, but is NaN',
    ]);
  });

  it('needs replicas, each with a unique address that the others can use', () => {
    const of = (...addresses: readonly string[]): readonly string[] => {
      const replicas = addresses.map((address, i) => ({ id: `r${i}`, address: endPoint(address) }));
      const made = ironrsmConstants({ application: 'kv', nodes: replicas, parameters: {} });
      return E.isLeft(made) ? made.left : [];
    };
    expect(of()).toEqual(['a cluster must have 1 to 256 replicas, not 0']);
    expect(of(...Array.from({ length: 257 }, (_, i) => `10.0.0.1:${7000 + i}`))).toHaveLength(1);
    expect(of('10.0.0.1:7000', '10.0.0.2:7000', '10.0.0.1:7000')).toEqual([
      'two replicas have the same address: give each replica its own',
    ]);
    expect(of('0.0.0.0:7000')).toEqual([expect.stringContaining('at which the others reach this replica')]);
  });
});
