import { createKubeconfig } from "@revoada/access";
import { kubernetesEndpointKey } from "@revoada/access/internal";
import type { CommandRegistry } from "@revoada/service-kit/internal";
import { NoKubernetesError } from "../errors.ts";
import type { NodeServices } from "../node-services.ts";
import { apiProbeKey } from "../service.ts";
import { registerCredentialControl } from "./credential-control.ts";
import * as methods from "./methods.ts";
import { type Server, withPublicAddresses } from "./public-servers.ts";

/** By default a kubeconfig grants administrator rights for a year. */
const defaults = { user: "admin", groups: ["system:masters"], ttlMs: 365 * 86_400_000 };

/** Registers the control methods for credentials. */
export function registerAccessControl(commands: CommandRegistry, services: NodeServices, clusterId: string): void {
  registerCredentialControl(commands, services);
  commands.answer(methods.encryptionStatus, () => services.encryption.status());
  commands.answer(methods.rotateEncryptionKey, () => services.encryption.addKeys());
  commands.answer(methods.importEncryptionKeys, (keyFile) => services.encryption.addKeys(keyFile));
  commands.answer(methods.kubeconfig, async (order) => ({
    kubeconfig: await issueKubeconfig(services, clusterId, order),
  }));
}

/** A kubeconfig for all live API servers. */
export async function issueKubeconfig(
  services: NodeServices,
  clusterId: string,
  order: methods.KubeconfigOrder,
): Promise<string> {
  const { user = defaults.user, groups = defaults.groups, ttlMs = defaults.ttlMs } = order;
  const own = await withPublicAddresses(services.nodes, await awaitServers(services));
  const { servers, note = "" } = await withFloatingAddress(services, own);
  const clusterName = `revoada-${clusterId.slice(0, 12)}`;
  return note + (await createKubeconfig(services.access, { servers, clusterName, user, groups, ttlMs }));
}

/** Puts the floating address first. If it does not answer it comes last, and a comment says why. */
async function withFloatingAddress(
  { access, set }: NodeServices,
  servers: readonly Server[],
): Promise<{ readonly servers: readonly Server[]; readonly note?: string }> {
  const [address] = await access.sharedNames();
  if (address === undefined) return { servers };
  const port = Number(URL.parse(servers[0]?.url ?? "")?.port || 443);
  const floating = { node: address, url: `https://${address}:${port}` };
  const problem = await set.find(apiProbeKey)?.(address, port);
  if (problem === undefined) return { servers: [floating, ...servers] };
  // Other nodes wrote the text, and must not get out of the comment.
  const note = `# The current context does not use ${address}: ${problem.replaceAll(/[^ -~]/g, " ")}\n`;
  return { servers: [...servers, floating], note };
}

/** A node answers before its faces have started, so a script may ask for a kubeconfig right after `revoada up`. */
async function awaitServers(services: NodeServices): Promise<readonly Server[]> {
  const own = serversOf(services).length > 0 ? undefined : await services.faces?.awaitStart("kubernetes");
  const servers = serversOf(services);
  if (servers.length > 0) return servers;
  if (own?.state === "starting") throw new NoKubernetesError(own.error ?? "it is still starting on this node", true);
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
