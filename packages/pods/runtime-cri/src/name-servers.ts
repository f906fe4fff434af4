/** The runtime writes a pod's `resolv.conf` once. A pod that uses the node's name servers would keep those of a router that is gone. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { RunPod } from "@revoada/fabric";
import { type PodDns, type Resolver, resolverOf } from "./core/sandbox-config.ts";
import type { CriClient } from "./cri/client.ts";
import { readIfPresent } from "./watchdog/cgroup.ts";

interface SandboxInfo {
  readonly runtimeSpec?: { readonly mounts?: readonly { readonly destination: string; readonly source: string }[] };
}

function textOf({ servers, searches, options }: Resolver): string {
  const lines = [["search", ...searches], ...servers.map((server) => ["nameserver", server]), ["options", ...options]];
  return lines.flatMap((words) => (words.length > 1 ? `${words.join(" ")}\n` : [])).join("");
}

/** The runtime's file, which all containers of the sandbox mount. */
async function resolvConfOf(client: CriClient, id: string): Promise<string | undefined> {
  const { info } = await client.call("PodSandboxStatus", { id, verbose: true });
  const { runtimeSpec } = JSON.parse(info["info"] ?? "{}") as SandboxInfo;
  return runtimeSpec?.mounts?.find(({ destination }) => destination === "/etc/resolv.conf")?.source;
}

/** Rewrites the pod's file if the node's resolver has changed since the last call. Otherwise what its programs have written there stays. */
export async function followNameServers(
  { client, dns }: { readonly client: CriClient; readonly dns: () => PodDns },
  { id, pod, directory }: { readonly id: string; readonly pod: RunPod; readonly directory: string },
): Promise<void> {
  if (pod.sandbox?.dns?.base !== "node") return;
  const present = dns();
  const record = join(directory, "node-resolver");
  const before = readIfPresent(record);
  const text = textOf(resolverOf(pod, present));
  // A machine without a lease has no name servers for the moment.
  if (text === before || present.node.servers.length === 0) return;
  const path = before === "" ? undefined : await resolvConfOf(client, id);
  // In place, because a bind mount keeps the inode.
  if (path !== undefined) await writeFile(path, text);
  await writeFile(record, text);
}
