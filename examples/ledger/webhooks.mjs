/** Posts each event of the ledger to a URL: `node webhooks.mjs cluster.yaml URL [KEY_FILE]`. */
import { connect, consume } from 'ironkeel';

const [config, url, keyFile] = process.argv.slice(2);
if (url === undefined) throw new Error('Usage: node webhooks.mjs cluster.yaml URL [KEY_FILE]');

const ledger = await connect(config, { keyFile });
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => ledger.close());

const deliver = async (event) => {
  const response = await fetch(url, {
    method: 'POST',
    // An event can arrive twice, after a timeout or a takeover. The receiver recognizes it by this ID.
    headers: { 'Content-Type': 'application/json', 'Webhook-Id': String(event.id) },
    body: JSON.stringify(event, (_, value) => (typeof value === 'bigint' ? String(value) : value)),
    signal: AbortSignal.timeout(10_000),
  });
  await response.body?.cancel();
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  console.log(`delivered ${event.id} ${event.name}`);
};

await consume(ledger, 'webhooks', deliver, { onError: (error) => console.error(`will retry: ${error.message}`) });
