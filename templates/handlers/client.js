// Calls the running cluster: node client.js
import { connect } from 'ironkeel';

const client = await connect(new URL('cluster.yaml', import.meta.url));
try {
  await client.call('put', 'greeting', 'hello');
  console.log(await client.call('get', 'greeting'));
} finally {
  await client.close();
}
