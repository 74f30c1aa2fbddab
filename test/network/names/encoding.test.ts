/** Host names and IPv6 addresses in messages and in the cluster-wide settings. */
import { expect, test } from 'vitest';
import { decodeHeader, encodeHeader, noDigest } from '../../../src/host/journal/format.js';
import { codecOf } from '../../../src/network/codec/message-codec.js';
import { endPointExtraBytes } from '../../../src/network/codec/packed-endpoint.js';
import { schema } from '../../../src/network/codec/schema.js';
import { bootstrapCodec } from '../../../src/node/bootstrap/messages.js';
import { clusterSettingsOf } from '../../../src/operations/admin/cluster-settings.js';
import { type EndPoint, endPoint, endPointLengthMax } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';

const codec = codecOf(schema((S) => S.struct({ at: S.endPoint })));
const longest = endPoint(`${'a.'.repeat(127)}:65535`);

test.each(['a:1', '[::1]:7001', '255.0.0.1:7001', longest].map(endPoint))('%s is encoded within its bound', (at) => {
  const bytes = codec.encode({ at });
  expect(codec.decode(bytes)).toEqual(E.right({ at }));
  expect(bytes.length - 1).toBeLessThanOrEqual(9 + endPointExtraBytes(at));
  expect(at.length).toBeLessThanOrEqual(endPointLengthMax);
});

test('an IPv4 endpoint is still one number', () => {
  expect([...codec.encode({ at: endPoint('0.0.0.1:2') })]).toEqual([0x91, 0xce, 0, 1, 0, 2]);
});

test.each(['10.0.0.1:1', 'A:1', '[0::1]:1', 'a', ''])('the text %j does not decode', (text) => {
  expect(E.isLeft(codec.decode(Uint8Array.of(0x91, 0xc4, text.length, ...Buffer.from(text))))).toBe(true);
});

test.each(['10.0.0.1:1', 'a:1', '[::1]:1'])("a journal's header keeps the endpoint %s", (address) => {
  const identity = { system: 's', cluster: 'c', configuration: 1, application: null, parameters: {}, node: 'a' };
  const place = { incarnation: 1, common: '', file: 1, firstStep: 1, firstBlock: 1 };
  const endPoints = { nodes: [{ id: 'a', address }], administrators: [address] };
  const header = decodeHeader(encodeHeader({ ...identity, ...place, ...endPoints }, noDigest));
  expect(header).toMatchObject({ right: { version: 6, header: endPoints } });
});

test('settings with long names fit into a message and still differ; those of IPv4 clusters are unchanged', () => {
  const termsWith = (address: EndPoint, administrators: readonly EndPoint[]) => {
    const network = { datagramBytesMax: 1200, inboxMessagesMax: 64 };
    const nodes = [{ id: 'a', address }];
    const config = {
      cluster: 'c',
      system: 's',
      application: undefined,
      nodes,
      administrators,
      parameters: {},
      network,
    };
    return clusterSettingsOf(config, { name: 's', applications: [], parameters: {} }, {});
  };
  const differ = { tag: 'differ', terms: termsWith(longest, [longest]), binding: true, returned: false } as const;
  expect(bootstrapCodec.decode(bootstrapCodec.encode(differ))).toEqual(E.right(differ));
  expect(termsWith(endPoint(longest.replace('65535', '65534')), [longest])).not.toEqual(differ.terms);
  const many = Array.from({ length: 30 }, (_, i) => endPoint(`10.0.0.1:${1000 + i}`));
  expect(termsWith(endPoint('10.0.0.2:1'), many)[0]).toEqual({ name: 'administrators', value: many.join(' ') });
});
