import type { ClusterAccess } from "@revoada/fabric";
import { writeYaml } from "@revoada/format";

/** The gossip key under which a node publishes the URL of its Kubernetes API. */
export const kubernetesEndpointKey = "face.kubernetes";

export interface KubeconfigOrder {
  /** Nodes that serve the API; the first one is the current context. */
  readonly servers: readonly { readonly node: string; readonly url: string }[];
  readonly clusterName: string;
  readonly user: string;
  readonly groups: readonly string[];
  readonly ttlMs: number;
}

/** Builds a kubeconfig with a new token and one context per API server. */
export async function createKubeconfig(access: ClusterAccess, order: KubeconfigOrder): Promise<string> {
  const { servers, clusterName, user, groups, ttlMs } = order;
  const [authority, { token }] = await Promise.all([
    access.certificateAuthority(),
    access.issueToken({ sub: user, groups }, { ttlMs }),
  ]);
  const certificate = Buffer.from(authority).toString("base64");
  const contexts = servers.map(({ node, url }, index) => ({
    name: index === 0 ? clusterName : `${clusterName}-${node}`,
    url,
  }));
  return writeYaml({
    apiVersion: "v1",
    kind: "Config",
    clusters: contexts.map(({ name, url }) => ({
      name,
      cluster: { server: url, "certificate-authority-data": certificate },
    })),
    contexts: contexts.map(({ name }) => ({ name, context: { cluster: name, user } })),
    "current-context": clusterName,
    users: [{ name: user, user: { token } }],
  });
}
