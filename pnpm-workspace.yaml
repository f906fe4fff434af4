packages:
  - packages/*
  - apps/*
  - examples/*

# One exact version of each third-party package for the whole workspace; packages say `catalog:`.
catalogMode: strict
catalog:
  "@arethetypeswrong/cli": 0.18.5
  "@changesets/cli": 3.0.3
  "@libp2p/crypto": 5.1.23
  "@libp2p/identify": 4.1.14
  "@libp2p/interface": 3.3.0
  "@libp2p/kad-dht": 16.4.5
  "@libp2p/mdns": 12.0.32
  "@libp2p/noise": 17.0.3
  "@libp2p/peer-id": 6.0.15
  "@libp2p/ping": 3.1.13
  "@libp2p/pnet": 3.0.27
  "@libp2p/tcp": 11.0.28
  "@libp2p/utils": 7.4.1
  "@libp2p/yamux": 8.0.3
  "@marcbachmann/cel-js": 8.0.0
  "@microsoft/api-extractor": 7.60.1
  "@multiformats/multiaddr": 13.0.3
  "@noble/hashes": 2.4.0
  "@peculiar/x509": 3.1.0
  "@rgrove/parse-xml": 5.0.0
  "@types/dns-packet": 5.6.5
  "@types/node": 24.19.2
  "@types/ws": 8.18.1
  ajv: 8.20.0
  cbor-x: 1.6.9
  cborg: 6.1.5
  crc: 4.3.2
  croner: 11.1.0
  datastore-core: 12.0.1
  dns-packet: 5.6.1
  etcd3: 1.1.2
  fast-check: 4.10.2
  fflate: 0.8.3
  interface-datastore: 10.0.1
  jose: 6.3.1
  knip: 6.44.2
  libp2p: 3.3.11
  lmdb: 3.5.6
  multiformats: 14.0.5
  nodemailer: 11.4.1
  oxc-parser: 0.156.0
  oxfmt: 0.79.0
  oxlint-tsgolint: 7.0.2007
  oxlint: 1.94.0
  pino: 10.4.0
  playwright-core: 1.66.1
  preact: 11.3.0
  protobufjs: 7.6.6
  publint: 0.3.25
  re2js: 2.10.0
  reflect-metadata: 0.2.2
  sherif: 1.13.0
  turbo: 2.11.11
  typescript: 7.0.2
  vitest: 5.1.1
  ws: 8.23.3
  yaml: 2.9.1
  "@noble/curves": 2.4.0
  rolldown: 1.2.19
  "hash-wasm": 4.13.0
  "@kubernetes/client-node": 2.0.2
  "@cdktf/hcl2json": 0.21.0

# tools/bootstrap.mjs runs the pinned pnpm; pnpm need not fetch it a second time.
pmOnFail: ignore

# Native packages ship prebuilt binaries as optional dependencies: no install script has to run.
allowBuilds:
  cbor-extract: false
  lmdb: false
  msgpackr-extract: false
  protobufjs: false
