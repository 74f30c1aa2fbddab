// Calls the running cluster: node client.js
import { connect } from 'ironkeel';

const client = await connect(new URL('cluster.yaml', import.meta.url));
try {
  console.log(await client.call('book', 12, 'first'));
} finally {
  await client.close();
}
