#!/usr/bin/env bash
# Runs load.go against three durable nodes of etcd, and then of IronRSM, on loopback.
# Needs Debian's etcd-server, golang-go and golang-etcd-server-dev, and a build.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'kill -KILL $(jobs -p) 2>/dev/null; wait 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"
GO111MODULE=off GOPATH=/usr/share/gocode go build -o load "$here/load.go"

measure() {
  for i in 1 2 3; do
    curl -sf --noproxy '*' --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null "127.0.0.1:2371$i/health"
  done
  echo "$1: $(./load 127.0.0.1:2371{1,2,3})"
}

peer=http://127.0.0.1:2381
for i in 1 2 3; do
  etcd --name n$i --listen-peer-urls $peer$i --initial-advertise-peer-urls $peer$i \
    --listen-client-urls http://127.0.0.1:2371$i --advertise-client-urls http://127.0.0.1:2371$i \
    --initial-cluster "n1=${peer}1,n2=${peer}2,n3=${peer}3" 2>etcd$i.log &
done
measure etcd
kill -KILL $(jobs -p)
wait 2>/dev/null

printf 'cluster: bench\nsystem: ironrsm\napplication: etcd\nnodes:\n' >cluster.yaml
for i in 1 2 3; do echo "  - { id: n$i, address: 127.0.0.1:2381$i }" >>cluster.yaml; done
for i in 1 2 3; do
  node "$here/../../bin/ironkeel.js" serve --config cluster.yaml --node n$i --etcd 2371$i 2>n$i.log &
done
measure ironrsm
