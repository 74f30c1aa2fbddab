/** gRPC's health service. Like etcd, it knows only the server as a whole, whose name is empty. */
import { codes, EtcdError } from '../api/errors.js';
import { int, message, text } from '../api/protobuf.js';
import type { Gateway } from '../gateway/gateway.js';
import type { LongCall } from './long-call.js';
import { tryRead } from './probes.js';

const healthRequest = message({ service: [1, text] });
const healthResponse = message({ status: [1, int] });
const statuses = { serving: 1, notServing: 2, unknownService: 3 } as const;

const watchPeriodMs = 1000;

const statusOf = async ({ request }: LongCall, gateway: Gateway | EtcdError): Promise<number> => {
  if (healthRequest.decode(request).service !== '') return statuses.unknownService;
  return (await tryRead(gateway, 'linearizable')) instanceof EtcdError ? statuses.notServing : statuses.serving;
};

/** Health.Check. */
export const checkHealth = async (call: LongCall, gateway: Gateway | EtcdError): Promise<void> => {
  const status = await statusOf(call, gateway);
  if (status === statuses.unknownService) throw new EtcdError(codes.notFound, 'unknown service');
  await call.write([healthResponse.encode({ status })]);
};

/** Health.Watch. */
export const watchHealth = async (call: LongCall, current: () => Gateway | EtcdError): Promise<void> => {
  for (let sent: number | undefined; ; await call.sleep(watchPeriodMs)) {
    const status = await statusOf(call, current());
    if (status !== sent) await call.write([healthResponse.encode({ status })]);
    sent = status;
  }
};
