import { gitVersionOf, kubernetesVersion } from "@revoada/workload/internal/objects";

/** The response of `/version`. */
export function versionDocument(nodeVersion: string): Readonly<Record<string, string>> {
  const platform = `${process.platform}/${process.arch === "x64" ? "amd64" : process.arch}`;
  return {
    major: kubernetesVersion.major,
    minor: kubernetesVersion.minor,
    gitVersion: gitVersionOf(nodeVersion),
    // Clients expect hexadecimal digits. A package does not know its commit, and zeros are git's id for none.
    gitCommit: "0".repeat(40),
    gitTreeState: "clean",
    buildDate: "1970-01-01T00:00:00Z",
    goVersion: "",
    compiler: `node ${process.versions.node}`,
    platform,
  };
}
