// Calls the running cluster: node client.js
import { connect } from 'ironkeel';

const client = await connect(new URL('cluster.yaml', import.meta.url));
try {
  console.log(await client.call('deposit', 'ann', 10));
} finally {
  await client.close();
}
