/** An interface that has a page. The rest of the page comes from the sources. */
export interface NarrowInterface {
  readonly name: string;
  /** Completes "Use it to …". */
  readonly purpose: string;
  readonly guide: string;
  /** A file, or the first block of TypeScript in the guide that mentions a text. */
  readonly example: { readonly file: string } | { readonly mentions: string };
}

export const interfaceGroups: Readonly<Record<string, readonly NarrowInterface[]>> = {
  Plugins: [
    {
      name: "NodeService",
      purpose: "run a feature on each node",
      guide: "docs/services.md",
      example: { file: "examples/service-disk-watch/src/service.ts" },
    },
    {
      name: "FacePlugin",
      purpose: "add an API or a kind of file",
      guide: "docs/faces.md",
      example: { mentions: "FacePlugin" },
    },
    {
      name: "ServedFace",
      purpose: "serve an API on a port",
      guide: "docs/faces.md",
      example: { file: "examples/face-config-http/src/index.ts" },
    },
    {
      name: "TopologyStrategy",
      purpose: "decide which node has which role",
      guide: "docs/topologies.md",
      example: { file: "examples/topology-three-regions/src/index.ts" },
    },
    {
      name: "Policy",
      purpose: "add a rule for changing roles",
      guide: "docs/topologies.md",
      example: { mentions: "Policy" },
    },
    {
      name: "Duty",
      purpose: "run work on one master, or on each",
      guide: "docs/duties.md",
      example: { mentions: "Duty" },
    },
    {
      name: "PodRuntime",
      purpose: "run pods in another way",
      guide: "packages/pods/runtime-cri/README.md",
      example: { mentions: "criRuntime" },
    },
    {
      name: "VolumePlugin",
      purpose: "mount a kind of volume",
      guide: "packages/pods/csi/README.md",
      example: { mentions: "@revoada/csi" },
    },
    {
      name: "DeviceSource",
      purpose: "give devices to containers",
      guide: "packages/pods/devices/README.md",
      example: { mentions: "@revoada/devices" },
    },
    {
      name: "Discovery",
      purpose: "find the addresses of other nodes",
      guide: "packages/layers/discovery/README.md",
      example: { mentions: "staticSeeds" },
    },
    {
      name: "FormatAdapter",
      purpose: "read and write a format of documents",
      guide: "packages/layers/format/README.md",
      example: { mentions: "defaultFormats" },
    },
  ],
  Layers: [
    {
      name: "StateMachine",
      purpose: "replicate your own state",
      guide: "packages/layers/consensus-raft/docs/embedding.md",
      example: { file: "examples/raft-alone/src/lines.ts" },
    },
    {
      name: "Consensus",
      purpose: "agree on the order of commands",
      guide: "packages/layers/consensus-raft/README.md",
      example: { file: "examples/raft-alone/src/replica.ts" },
    },
    {
      name: "LogStore",
      purpose: "store the replicated log",
      guide: "packages/layers/consensus-raft/docs/wal.md",
      example: { mentions: "LogStore" },
    },
    {
      name: "Transport",
      purpose: "carry messages between nodes",
      guide: "packages/layers/transport-tls/README.md",
      example: { mentions: "tlsTransport" },
    },
    {
      name: "Membership",
      purpose: "know which nodes are alive",
      guide: "packages/layers/membership-gossip/README.md",
      example: { file: "examples/gossip-alone/src/member.ts" },
    },
    {
      name: "Catalog",
      purpose: "store keys with revisions and watches",
      guide: "packages/layers/catalog/README.md",
      example: { mentions: "localCatalog" },
    },
    {
      name: "KeySpace",
      purpose: "give a face keys and leases of its own",
      guide: "docs/faces.md",
      example: { mentions: "KeySpace" },
    },
    {
      name: "Face",
      purpose: "apply, read and watch resources",
      guide: "packages/faces/face-pure-raft/README.md",
      example: { mentions: "pureRaftFace" },
    },
    {
      name: "ContentStore",
      purpose: "store and fetch blobs by their hash",
      guide: "packages/layers/content-p2p/README.md",
      example: { mentions: "@revoada/content-p2p" },
    },
    {
      name: "Attestor",
      purpose: "sign and verify the chain",
      guide: "packages/layers/attest-blake3/README.md",
      example: { mentions: "blake3Attestor" },
    },
  ],
  Environment: [
    {
      name: "Clock",
      purpose: "supply time and timers",
      guide: "packages/fabric/README.md",
      example: { mentions: "virtualClock" },
    },
    { name: "Disk", purpose: "supply files", guide: "packages/fabric/README.md", example: { mentions: "memoryDisk" } },
    {
      name: "Metrics",
      purpose: "collect measurements",
      guide: "packages/layers/consensus-raft/docs/metrics.md",
      example: { mentions: "Metrics" },
    },
  ],
};
