/** The release of Kubernetes whose API is served and whose behaviour the controllers and the agent follow. */
export const kubernetesVersion: Readonly<Record<"major" | "minor" | "text", string>> = {
  major: "1",
  minor: "38",
  text: "v1.38.0",
};

/** The version that API servers and Nodes report. Clients parse and compare it, so our own release is only its build metadata. */
export function gitVersionOf(release: string): string {
  return `${kubernetesVersion.text}+revoada.${release.replaceAll(/[^0-9A-Za-z.-]/g, "-")}`;
}
