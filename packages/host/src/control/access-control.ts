import { FieldReader, type PlainValue } from "@revoada/fabric";
import { createKubeconfig, kubernetesEndpointKey } from "../../../access/src/kubeconfig.ts";
import { NoKubernetesError } from "../errors.ts";
import { readUserOrder, registerCredentialControl } from "./credential-control.ts";
import type { NodeServices } from "../services.ts";

/** By default a kubeconfig grants administrator rights for a year. */
const defaults = { user: "admin", groups: ["system:masters"], ttlMs: 365 * 86_400_000 };
const kubernetesPackage = "@revoada/face-k8s";

type Answer = (method: string, work: (parameters: PlainValue) => unknown) => void;

/** Registers the control methods that issue credentials. */
export function registerAccessControl(answer: Answer, services: NodeServices, clusterName: () => string): void {
  registerCredentialControl(answer, services);
  answer("encryption.status", () => services.encryption.status());
  answer("encryption.rotate", () => services.encryption.addKeys());
  answer("encryption.import", (text) => services.encryption.addKeys(typeof text === "string" ? text : ""));
  answer("kubeconfig", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "kubeconfig");
    const { user, groups, ttlMs } = readUserOrder(fields, defaults);
    fields.finish();
    const servers = await awaitServers(services);
    const order = { servers, clusterName: `revoada-${clusterName().slice(0, 12)}`, user, groups, ttlMs };
    return { kubeconfig: await createKubeconfig(services.access, order) };
  });
}

type Server = { readonly node: string; readonly url: string };

/** A node answers before its faces have started, so a script may ask for a kubeconfig right after `revoada up`. */
async function awaitServers(services: NodeServices): Promise<readonly Server[]> {
  const own = serversOf(services).length > 0 ? undefined : await services.faces.awaitStart(kubernetesPackage);
  const servers = serversOf(services);
  if (servers.length > 0) return servers;
  if (own?.state === "starting") throw new NoKubernetesError("it is still starting on this node", true);
  if (own?.state === "failed") throw new NoKubernetesError(`it failed to start on this node: ${own.error}`, true);
  throw new NoKubernetesError();
}

/** Nodes that serve the Kubernetes API, this one first. */
function serversOf({ nodes }: NodeServices): readonly Server[] {
  const { self } = nodes.membership();
  return nodes
    .list()
    .flatMap(({ id, name, isAlive, facts }) => {
      const url = facts.get(kubernetesEndpointKey);
      return url === undefined || !isAlive ? [] : [{ id, node: name, url }];
    })
    .toSorted((one, other) => Number(other.id === self) - Number(one.id === self));
}
