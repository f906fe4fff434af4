import { readdir, rm, stat } from "node:fs/promises";
import { isIPv4 } from "node:net";
import { join } from "node:path";
import { unlessCode, unlessMissing } from "@revoada/utils";
import { formatCidr } from "./core/ipv4.ts";
import { bridgeName } from "./core/nft-table.ts";
import { keepFile } from "./keep-file.ts";
import type { Topology } from "./links.ts";

/** Runtimes use the first configuration in lexical order. */
export const cniFileName = "00-revoada.conflist";
export const networkName = "revoada";
/** Where libcni, which containerd and CRI-O use, keeps the result of each `ADD`. Unlike its interface, a pod cannot change that. */
export const resultDirectory = "/var/lib/cni/results";

/** The network configurations in a directory that this package did not write. */
export async function foreignCniConfigs(directory: string): Promise<readonly string[]> {
  // containerd creates the directory for root alone.
  const names = (await readdir(directory).catch(unlessCode("ENOENT", "EACCES"))) ?? [];
  return names.filter((name) => /\.(conf|conflist|json)$/.test(name) && name !== cniFileName);
}

/** The `host-local` plugin does not sync its leases. One that a power loss has emptied names no container, and would never be released. */
export function removeEmptyLeases(leaseDirectory: string): Promise<void> {
  return removeEmptyFiles(join(leaseDirectory, networkName), isIPv4);
}

/** Nor does libcni sync its results. Version 1.1 fails each `DEL` for an empty one, so the runtime could never replace that sandbox. */
export function removeEmptyResults(directory: string = resultDirectory): Promise<void> {
  return removeEmptyFiles(directory, (name) => name.startsWith(`${networkName}-`));
}

async function removeEmptyFiles(directory: string, isOwn: (name: string) => boolean): Promise<void> {
  for (const name of (await readdir(directory).catch(unlessMissing)) ?? []) {
    const stats = isOwn(name) ? await stat(join(directory, name)).catch(unlessMissing) : undefined;
    if (stats?.size === 0) await rm(join(directory, name), { force: true });
  }
}

/** Masquerading and host ports are in the nftables table, so no plugin needs iptables. */
export async function writeCniConfig(
  directory: string,
  { self, mtu }: Topology,
  leaseDirectory: string,
): Promise<void> {
  const ipam = { type: "host-local", ranges: [[{ subnet: formatCidr(self.pods) }]], dataDir: leaseDirectory };
  const plugins = [{ type: "bridge", bridge: bridgeName, isDefaultGateway: true, hairpinMode: true, mtu, ipam }];
  const config = `${JSON.stringify({ cniVersion: "0.4.0", name: networkName, plugins }, undefined, 2)}\n`;
  await keepFile(join(directory, cniFileName), config);
}
