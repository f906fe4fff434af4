/** From an `nfs` volume to the arguments of mount.nfs: see nfs(5). */
import { isIPv6 } from "node:net";
import { InvalidValueError, type ObjectCatalog, type VolumeRequest } from "@revoada/fabric";
import type { Endpoints, Service } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { VolumeError } from "./errors.ts";

/**
 * The author of a pod chooses the server, and must not become root through it. The agent repeats a failed mount itself. With a superblock of its
 * own, a pod's requests can be aborted without those of others.
 */
const defaultOptions = ["nosuid", "nodev", "retry=0", "nosharecache"];
/** With these, mount.nfs succeeds without a new mount, or the pod shares another's. */
const refusedOptions = new Set(["bg", "remount", "bind", "rbind", "move", "sharecache"]);

const serviceName = /^(?:([a-z\d-]+)\.)?([a-z\d-]+)\.([a-z\d-]+)\.svc(?:\.cluster\.local)?\.?$/;

/** The host's resolver does not know the cluster's names. */
async function addressOf(server: string, objects: Pick<ObjectCatalog, "get">): Promise<string> {
  const [, pod, name, namespace = ""] = serviceName.exec(server) ?? [];
  if (name === undefined) return server;
  const service = await objects.get({ kind: "Service", namespace, name });
  if (service === undefined) throw new VolumeError("VOLUME_NOT_FOUND", `there is no Service ${namespace}/${name}`);
  const { clusterIP, externalName } = objectOf<Service>(service).spec ?? {};
  let address = externalName || clusterIP;
  if (pod !== undefined || address === "None") {
    const endpoints = await objects.get({ kind: "Endpoints", namespace, name });
    const ready = endpoints && objectOf<Endpoints>(endpoints).subsets?.flatMap(({ addresses = [] }) => addresses);
    address = ready?.find(({ hostname }) => pod === undefined || hostname === pod)?.ip;
  }
  if (!address) throw new VolumeError("VOLUME_NOT_FOUND", `${server} has no ready address`);
  return address;
}

/** The export as `host:/path`, and the mount options. */
export async function nfsArguments(
  { source: { server, path }, readOnly, persistent }: Pick<VolumeRequest, "source" | "readOnly" | "persistent">,
  objects: Pick<ObjectCatalog, "get">,
): Promise<{ readonly remote: string; readonly options: string }> {
  if (persistent?.isBlock === true) throw new InvalidValueError("volumeMode", "Block", "Filesystem for an nfs volume");
  if (typeof path !== "string" || !path.startsWith("/"))
    throw new InvalidValueError("nfs.path", path, "an absolute path");
  const host = typeof server === "string" ? (await addressOf(server, objects)).replace(/^\[(.*)\]$/, "$1") : "";
  if (!isIPv6(host) && !/^\w[\w.-]*$/.test(host))
    throw new InvalidValueError("nfs.server", server, "a host name or an address, without a port");
  const wanted = (persistent?.mountOptions ?? []).flatMap((one) => one.split(",")).map((one) => one.trim());
  const refused = wanted.find((one) => refusedOptions.has(one));
  if (refused !== undefined)
    throw new InvalidValueError("mountOptions", refused, `none of ${[...refusedOptions].join(", ")}`);
  const options = [...defaultOptions, ...wanted.filter(Boolean), ...(readOnly ? ["ro"] : [])];
  return { remote: `${isIPv6(host) ? `[${host}]` : host}:${path}`, options: options.join(",") };
}
