/** The examples in `--help`. Paths are relative to the root of the package. */

const replicas = '--config examples/three-replicas.yaml';
const running = '# With the cluster from "ironkeel serve --help" running';
const saveCounterexample = 'ironkeel simulate lockserv --faults duplicate --seed 1 --out two-holders.json';
const saveSnapshot = `ironkeel snapshot save backup ${replicas}`;
const onNats = '# With "nats-server -js" running, and its address in NATS_URL';
const submitSeeds = 'ironkeel campaign submit simulate lock --runs 100 --name nightly';
const workOnSeeds = 'ironkeel campaign work nightly &';
const groups = '--config examples/replicated-store.yaml';
const withGroups = '# With the cluster from "ironkeel group add --help" running';
const orders = '--config examples/orders.yaml';
const shop = '--config shop/cluster.yaml';
const newShop = 'ironkeel config new shop a=db1:7001 b=db2:7001 c=db3:7001 --dir shop';
const withNodeD = [
  '# With the cluster from "ironkeel serve --help" running; four-replicas.yaml also lists node d',
  'ironkeel serve --config examples/four-replicas.yaml --node d --join &',
  '# Once d has started',
];

/**
 * The lines of each built-in command, by its full name. A line is a shell command, or a comment that starts with `#`.
 */
export const builtInExamples: Readonly<Record<string, readonly string[]>> = {
  ironkeel: [
    '# Watch a cluster survive a bug and a crash',
    'ironkeel demo',
    '# Test a system in the simulator',
    'ironkeel simulate lock --seed 1 --runs 10',
    '# Show the options and examples of a command',
    'ironkeel serve --help',
  ],
  'ironkeel demo': [
    'ironkeel demo',
    '# Afterwards, break the clusters yourself from a dashboard',
    'ironkeel demo --seconds 5 --keep',
  ],
  'ironkeel dev': [
    '# Run a replicated store, with a Redis gateway',
    'ironkeel dev examples/three-replicas.yaml --resp 6379',
    '# Run a service on three nodes, and reload it on every save',
    'ironkeel dev examples/jobs/jobs-v1.ts --port 7601',
  ],
  'ironkeel init': [`ironkeel init ${replicas}`],
  'ironkeel serve': [
    '# Start three replicas on this machine; node a also serves Redis clients',
    `ironkeel init ${replicas}`,
    `ironkeel serve ${replicas} --node a --resp 6379 &`,
    `ironkeel serve ${replicas} --node b &`,
    `ironkeel serve ${replicas} --node c &`,
  ],
  'ironkeel client': [
    running,
    `ironkeel client ${replicas} set greeting hello`,
    `ironkeel client ${replicas} get greeting`,
    '# List the keys that begin with "gr"',
    `ironkeel client ${replicas} keys gr`,
  ],
  'ironkeel events': [
    `ironkeel init ${orders}`,
    `ironkeel serve ${orders} --node a &`,
    `ironkeel client ${orders} buy 3`,
    `ironkeel events ${orders}`,
    '# Move the consumer "mail" past the first event',
    `ironkeel events ${orders} --consumer mail --move-to 1`,
  ],
  'ironkeel status': [running, `ironkeel status ${replicas}`],
  'ironkeel dashboard': [running, `ironkeel dashboard ${replicas} --listen 8080`],
  'ironkeel group': [withGroups, `ironkeel group list ${groups}`],
  'ironkeel group list': [withGroups, `ironkeel group list ${groups}`],
  'ironkeel group add': [
    `ironkeel init ${groups}`,
    ...['a', 'b', 'c'].map((node) => `ironkeel serve ${groups} --node ${node} &`),
    '# Once these are ready, start the nodes of the new group',
    ...['d', 'e', 'f'].map((node) => `ironkeel serve ${groups} --node ${node} --join &`),
    '# Once they have started',
    `ironkeel group add g2 ${groups}`,
  ],
  'ironkeel group remove': [withGroups, `ironkeel group remove g2 --move-keys ${groups}`],
  'ironkeel group transfer-leadership': [withGroups, `ironkeel group transfer-leadership b ${groups}`],
  'ironkeel member list': [running, `ironkeel member list ${replicas}`],
  'ironkeel member add': [...withNodeD, 'ironkeel member add d --config examples/four-replicas.yaml'],
  'ironkeel member remove': [running, `ironkeel member remove c ${replicas}`],
  'ironkeel member replace': [...withNodeD, 'ironkeel member replace c d --config examples/four-replicas.yaml'],
  'ironkeel parameter list': [running, `ironkeel parameter list ${replicas}`],
  'ironkeel parameter set': [running, `ironkeel parameter set sessionsMax 20000 ${replicas}`],
  'ironkeel resolve': [
    running,
    '# It refuses, because that cluster has no dispute',
    `ironkeel resolve --batch 57 ${replicas}`,
  ],
  'ironkeel snapshot save': [running, saveSnapshot],
  'ironkeel snapshot check': [
    '# With the directory from "ironkeel snapshot save --help"',
    'ironkeel snapshot check backup',
  ],
  'ironkeel snapshot restore': [
    '# With the directory from "ironkeel snapshot save --help"; repeat for nodes b and c',
    'ironkeel snapshot restore backup --config examples/restored.yaml --node a',
  ],
  'ironkeel check': ['ironkeel check lock --seconds 2'],
  'ironkeel simulate': [
    'ironkeel simulate lock --seed 1 --runs 10',
    '# This lock service does not tolerate duplicated packets; save the counterexample',
    saveCounterexample,
  ],
  'ironkeel explore': [
    'ironkeel explore two-phase-commit --size 3',
    '# Find the shortest trace to a state with two lock holders',
    'ironkeel explore lockserv',
  ],
  'ironkeel plants': [
    'ironkeel plants lock',
    '# Run one plant',
    'ironkeel plants ironrsm --only R22',
    '# Describe the plants of a system',
    'ironkeel plants raft --list',
  ],
  'ironkeel campaign': [onNats, submitSeeds, workOnSeeds, 'ironkeel campaign watch nightly'],
  'ironkeel campaign submit simulate': [onNats, submitSeeds],
  'ironkeel campaign submit plants': [onNats, 'ironkeel campaign submit plants ironrsm --seed 52001'],
  'ironkeel campaign submit mutants': [
    '# In a source checkout of Ironkeel',
    onNats,
    'ironkeel campaign submit mutants lock --count 50',
  ],
  'ironkeel campaign submit walks': [onNats, 'ironkeel campaign submit walks paxos --size 5 --runs 1000'],
  'ironkeel campaign work': [
    onNats,
    'ironkeel campaign work',
    '# Also take campaigns of your own system',
    'ironkeel campaign work --module ./examples/abd.ts',
  ],
  'ironkeel campaign watch': [onNats, submitSeeds, workOnSeeds, 'ironkeel campaign watch nightly --time-limit 3600'],
  'ironkeel campaign cancel': [onNats, submitSeeds, 'ironkeel campaign cancel nightly --delete'],
  'ironkeel replay': [saveCounterexample, 'ironkeel replay two-holders.json'],
  'ironkeel scenario': ['ironkeel scenario lock systems/lock/scenarios/goes-round.txt'],
  'ironkeel view': [
    saveCounterexample,
    'ironkeel view two-holders.json',
    '# Write a page that needs no server',
    'ironkeel view two-holders.json --out trace.html',
  ],
  'ironkeel trace export': [
    saveCounterexample,
    'ironkeel trace export two-holders.json --format html --out trace.html',
  ],
  'ironkeel inspect': [saveCounterexample, 'ironkeel inspect two-holders.json --limit 5'],
  'ironkeel audit': ['ironkeel demo --seconds 2 --journal journals', 'ironkeel audit journals'],
  'ironkeel lincheck': [
    'ironkeel demo --seconds 2 --journal journals',
    'ironkeel lincheck journals/clients.history.json',
  ],
  'ironkeel bench': [
    'ironkeel bench rsm --clients 16 --seconds 5',
    '# YCSB workload B on durable IronKV hosts',
    'ironkeel bench kv --workload b --durable',
  ],
  'ironkeel bench compare': ['ironkeel bench compare --connections 10 --rounds 1 --seconds 2 --warm-up 2'],
  'ironkeel prove': [
    'ironkeel prove ./examples/jobs/jobs-v1.ts',
    'ironkeel prove lock',
    '# Find the lemmas that make Safety inductive',
    'ironkeel prove systems/lockserv/proof/LockServ.tla --infer',
    'ironkeel prove systems/lock/proof/LockNode.tla --invariant Inv --safety Safety',
  ],
  'ironkeel compile': [
    'ironkeel compile examples/mpcal/locksvc/locksvc.tla --out generated',
    'ironkeel compile systems/lock/proof/LockNode.tla --monitor --out generated',
  ],
  'ironkeel config check': ['ironkeel config check examples/three-replicas.yaml'],
  'ironkeel config new': [newShop, 'ironkeel config new locks --application etcd --kubernetes --dir locks'],
  'ironkeel config add': [
    '# With the files from "ironkeel config new --help"',
    'ironkeel config add d=db4:7001 --config shop/cluster.yaml',
  ],
  'ironkeel config generate': [
    '# With the files from "ironkeel config new --help"',
    'ironkeel config generate --config locks/cluster.yaml',
  ],
  'ironkeel config adopt': [
    '# With the files from "ironkeel config new --help"',
    'ironkeel config adopt --config shop/cluster.yaml',
  ],
  'ironkeel config parameters': ['ironkeel config parameters raft'],
  'ironkeel new': ['ironkeel new bank', 'ironkeel new tickets --template layers'],
  'ironkeel maelstrom': [
    '# Put this line in the script that you pass to Maelstrom with --bin',
    'ironkeel maelstrom ironrsm',
  ],
  'ironkeel completion': [
    '# To load it, add this to ~/.bashrc: source <(ironkeel completion bash)',
    'ironkeel completion bash',
  ],
  'ironkeel credential list': [newShop, `ironkeel credential list ${shop}`],
  'ironkeel credential add': [newShop, `ironkeel credential add password reports --only read ${shop}`],
  'ironkeel credential renew': [newShop, `ironkeel credential renew certificate a ${shop}`],
  'ironkeel credential switch': [
    newShop,
    `ironkeel credential renew key a ${shop}`,
    '# Once every node has reloaded',
    `ironkeel credential switch key a ${shop}`,
  ],
  'ironkeel credential retire': [
    newShop,
    `ironkeel credential renew password default ${shop}`,
    '# Once every client has the new password',
    `ironkeel credential retire password default ${shop}`,
  ],
  'ironkeel credential revoke': [newShop, `ironkeel credential revoke key client ${shop}`],
  'ironkeel keys password': ['ironkeel keys password'],
  'ironkeel keys new': ['ironkeel keys new a.key'],
};
