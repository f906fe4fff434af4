packages:
  - packages/cluster
  - packages/services/*
  - packages/faces/*
  - packages/pods/*
  - packages/node/*
  - packages/layers/*
  - packages/internal/*
  - packages/fabric
  - packages/testing/*
  - apps/*
  - examples/*

# One exact version of each third-party package for the whole workspace; packages say `catalog:`.
catalogMode: strict
catalog:
  "@arethetypeswrong/cli": 0.18.6
  "@changesets/cli": 3.2.0
  "@exodus/bytes": 1.16.0
  "@libp2p/crypto": 5.2.2
  "@libp2p/identify": 4.1.23
  "@libp2p/interface": 3.5.0
  "@libp2p/kad-dht": 16.5.0
  "@libp2p/mdns": 12.0.44
  "@libp2p/noise": 17.0.17
  "@libp2p/peer-id": 6.0.20
  "@libp2p/ping": 3.1.22
  "@libp2p/pnet": 3.0.27
  "@libp2p/tcp": 11.0.37
  "@libp2p/utils": 7.4.9
  "@libp2p/yamux": 8.0.16
  "@marcbachmann/cel-js": 8.0.1
  "@microsoft/api-extractor": 7.61.4
  "@multiformats/multiaddr": 13.0.3
  "@noble/hashes": 2.5.1
  "@peculiar/x509": 3.2.0
  "@rgrove/parse-xml": 5.0.0
  "@types/dns-packet": 5.6.5
  "@types/node": 26.6.13
  "@types/ws": 8.18.2
  ajv: 8.21.0
  bcryptjs: 3.0.3
  cbor-x: 1.6.12
  cborg: 7.0.1
  crc: 4.3.2
  croner: 11.2.3
  datastore-core: 12.0.1
  dns-packet: 5.6.1
  etcd3: 1.1.2
  fast-check: 5.0.1
  fflate: 0.8.4
  interface-datastore: 10.0.1
  jose: 6.3.3
  knip: 6.63.0
  libp2p: 3.6.2
  lmdb: 3.5.12
  multiformats: 14.0.8
  nodemailer: 11.4.4
  oxc-parser: 0.166.0
  oxfmt: 0.86.0
  oxlint-tsgolint: 7.1.2003
  oxlint: 1.101.0
  pino: 10.4.0
  playwright-core: 1.66.1
  preact: 11.3.1
  protobufjs: 8.8.1
  publint: 0.3.25
  re2js: 2.14.0
  reflect-metadata: 0.2.2
  sherif: 1.13.0
  turbo: 2.11.20
  typescript: 7.1.2
  valibot: 1.6.0
  vitest: 5.1.2
  ws: 8.23.4
  yaml: 2.9.1
  "@noble/curves": 2.5.2
  rolldown: 1.6.0
  "hash-wasm": 4.13.0
  "@kubernetes/client-node": 2.0.3
  "@cdktf/hcl2json": 0.21.0

# tools/bootstrap.mjs runs the pinned pnpm; pnpm need not fetch it a second time.
pmOnFail: ignore

# Native packages ship prebuilt binaries as optional dependencies: no install script has to run.
allowBuilds:
  cbor-extract: false
  lmdb: false
  msgpackr-extract: false
  protobufjs: false
