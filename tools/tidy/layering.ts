/**
 * Who may import whom: the table of docs/architecture.md, as data.
 */
import type { WorkspacePackage } from "../workspace.ts";
import type { ParsedSource } from "./source.ts";

type Tag =
  | "spec"
  | "pure"
  | "layer"
  | "face"
  | "composer"
  | "service"
  | "feature"
  | "extension"
  | "host"
  | "top"
  | "private"
  | "app";

const scope = "@revoada/";

/** The tag of each folder; a package that is not here has no place yet. */
const tagOf: Readonly<Record<string, Tag>> = {
  "packages/fabric": "spec",
  "packages/layers/topology": "pure",
  "packages/layers/format": "pure",
  "packages/layers/attest-blake3": "layer",
  "packages/layers/audit": "layer",
  "packages/layers/transport-tls": "layer",
  "packages/layers/membership-gossip": "layer",
  "packages/layers/discovery": "layer",
  "packages/layers/discovery-libp2p": "layer",
  "packages/layers/consensus-raft": "layer",
  "packages/layers/catalog": "layer",
  "packages/pods/workload": "layer",
  "packages/layers/content-p2p": "layer",
  "packages/pods/csi": "layer",
  "packages/pods/devices": "layer",
  "packages/pods/runtime-cri": "layer",
  "packages/pods/pod-network": "layer",
  "packages/node/formation": "composer",
  "packages/node/access": "service",
  "packages/services/backup": "service",
  "packages/pods/pod-host": "feature",
  "packages/services/apps": "extension",
  "packages/services/compose": "extension",
  "packages/services/history": "extension",
  "packages/services/https": "extension",
  "packages/services/notify": "extension",
  "packages/services/reboot": "extension",
  "packages/services/standby": "extension",
  "packages/services/what-if": "extension",
  "packages/node/host": "host",
  "packages/cluster": "top",
  "packages/node/federation": "service",
  "packages/testing/simulation": "private",
  "apps/bench": "private",
  "apps/node": "app",
};

/** What a tag may import, of ours; undefined is anything. */
const allowed: Readonly<Record<Tag, readonly string[] | undefined>> = {
  spec: [],
  pure: ["fabric"],
  layer: ["fabric"],
  face: ["fabric", "format", "workload"],
  composer: ["fabric", "topology"],
  // Its tests use the real catalog and keys.
  service: ["fabric", "format", "workload", "catalog", "attest-blake3"],
  // The last of them are optional peers.
  feature: ["fabric", "format", "workload", "access", "backup", "csi", "devices", "pod-network", "runtime-cri"],
  // `host` does not know it: the daemon, or a user of the library, adds it.
  extension: ["fabric", "workload", "pod-host"],
  host: [
    "fabric",
    "topology",
    "format",
    "formation",
    "access",
    "attest-blake3",
    "audit",
    "backup",
    "discovery",
    "workload",
    "face-pure-raft",
    "pod-host",
    // Optional peers, and a transport for its tests.
    "content-p2p",
    "discovery-libp2p",
    "transport-tls",
  ],
  top: undefined,
  private: undefined,
  app: undefined,
};

/** Folders that may use less than their tag allows. Examples show what one package can do alone. */
const narrowed: Readonly<Record<string, readonly string[]>> = {
  "packages/node/federation": ["fabric", "format"],
  "examples/federation": ["cluster", "face-k8s", "federation"],
  // Wider than its tag: the browser's bundle has the verifier of the chain.
  "packages/faces/face-ui": ["fabric", "format", "workload", "attest-blake3"],
  // Wider than its tag: it runs the deciding code of the others.
  "packages/services/what-if": ["fabric", "format", "topology", "workload", "pod-host", "standby"],
  // Wider than its tag: its deployer checks hosts as the cluster does, and reads the state of their certificates.
  "packages/services/compose": ["fabric", "workload", "apps", "https"],
  // Wider than its tag: it plans as a restore does, has the files rolled back, and asks who owns a host.
  "packages/services/history": ["fabric", "workload", "backup", "pod-host", "standby", "https"],
  // Wider than its tag: it asks what a loss would do, and waits for the copies of volumes.
  "packages/services/reboot": ["fabric", "workload", "pod-host", "standby", "what-if"],
  "examples/raft-alone": ["fabric", "consensus-raft", "transport-tls", "attest-blake3"],
  "examples/gossip-alone": ["fabric", "membership-gossip", "transport-tls", "attest-blake3"],
  "examples/content-share": ["fabric", "content-p2p", "transport-tls"],
  "examples/durable-cluster": ["fabric", "cluster"],
  "examples/kubernetes-in-tests": ["cluster", "face-k8s"],
  "examples/face-config-http": ["fabric"],
  "examples/service-disk-watch": ["fabric", "cluster"],
  "examples/topology-three-regions": ["fabric", "topology"],
};

/** The tag that the table gives a folder. */
function expectedTag(folder: string): Tag | undefined {
  if (folder.startsWith("packages/faces/")) return "face";
  if (folder.startsWith("examples/")) return "app";
  return tagOf[folder];
}

function ownPackage(specifier: string): string | undefined {
  return specifier.startsWith(scope) ? specifier.slice(scope.length).split("/")[0] : undefined;
}

/** What a package imports or depends on against the table; its tests count as it does. */
export function layeringViolations(candidate: WorkspacePackage, sources: readonly ParsedSource[]): readonly string[] {
  const { folder, manifest } = candidate;
  const tag = expectedTag(folder);
  if (tag === undefined) return [`${folder}: the layering table has no place for it`];
  const violations: string[] = [];
  if (candidate.tags.length !== 1 || candidate.tags[0] !== tag) {
    violations.push(`${folder}/turbo.json: expected the tag "${tag}", got ${JSON.stringify(candidate.tags)}`);
  }
  const mayImport = narrowed[folder] ?? allowed[tag];
  const itself = manifest.name.slice(scope.length);
  const judge = (specifier: string, place: string): void => {
    if (specifier.endsWith("/workload/internal")) violations.push(`${place}: ${specifier} is deprecated`);
    const name = ownPackage(specifier);
    if (name === undefined || name === itself || mayImport === undefined || mayImport.includes(name)) return;
    violations.push(`${place}: a ${tag} may not use ${specifier}`);
  };
  for (const source of sources) {
    for (const specifier of source.specifiers) judge(specifier, source.path);
  }
  for (const group of ["dependencies", "devDependencies", "peerDependencies", "optionalDependencies"] as const) {
    for (const name of Object.keys(manifest[group] ?? {})) judge(name, `${folder}/package.json`);
  }
  return violations;
}
