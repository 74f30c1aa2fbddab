/** Makes the calls that its parent sends, with the client library of the package that it lies in. */
import { connect } from 'ironkeel';

const cluster = await connect(process.argv[2], { timeoutMs: 120_000 });

process.on('message', (words) =>
  cluster.call(...words).then(
    (result) => process.send({ result }),
    ({ tag, known, message }) => process.send({ tag, known, message }),
  ),
);
process.on('disconnect', () => process.exit());
process.send('connected');
