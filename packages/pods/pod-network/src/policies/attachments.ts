import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { networkName, resultDirectory } from "../cni-config.ts";
import { list, text } from "../core/fields.ts";
import { isAddress } from "../core/ipv4.ts";
import { bridgeName } from "../core/nft-table.ts";
import type { Attachment } from "../core/policies/pod-index.ts";
import { macOf } from "../links.ts";
import { probeLease, probeLink } from "../probes/probe-lease.ts";

/** The node's probe is attached like a pod, and no policy selects it. */
function probeAttachment(address: string): Attachment {
  return { uid: probeLink, namespace: "", link: probeLink, mac: macOf(address), address };
}

async function readAttachment(file: string, address: string): Promise<Attachment | undefined> {
  const cached: unknown = JSON.parse(await readFile(join(resultDirectory, file), "utf8"));
  const names = Object.fromEntries(list(cached, "cniArgs") as [string, unknown][]);
  const uid = text(names, "K8S_POD_UID");
  const namespace = text(names, "K8S_POD_NAMESPACE");
  const ends = list(cached, "result", "interfaces").filter((one) => text(one, "name") !== bridgeName);
  const outer = ends.find((one) => text(one, "sandbox") === "");
  const inner = ends.find((one) => one !== outer);
  const link = text(outer, "name");
  const mac = text(inner, "mac");
  const isValid = uid !== "" && /^\w{1,15}$/.test(link) && /^[\da-f]{2}(:[\da-f]{2}){5}$/.test(mac);
  return isValid ? { uid, namespace, link, mac, address, namespacePath: text(inner, "sandbox") } : undefined;
}

/** Finds the pods on the bridge through the leases of their addresses, also those that an earlier release has started. */
export class Attachments {
  readonly #directory: string;
  /** By the name of the result's file. */
  #known = new Map<string, Attachment>();

  constructor(leaseDirectory: string) {
    this.#directory = join(leaseDirectory, networkName);
  }

  /** `unknown` has the leased addresses without a result, as while a sandbox is created. */
  async read(): Promise<{ readonly attachments: readonly Attachment[]; readonly unknown: readonly string[] }> {
    const found = new Map<string, Attachment>();
    const unknown = [] as string[];
    for (const address of ((await readdir(this.#directory).catch(ifAbsent)) ?? []).filter(isAddress)) {
      // A lease has two lines: the sandbox and its interface.
      const lease = await readFile(join(this.#directory, address), "utf8").catch(ifAbsent);
      if (lease === undefined) continue;
      const file = [networkName, ...lease.trim().split(/\s+/)].join("-");
      const attachment =
        lease === probeLease
          ? probeAttachment(address)
          : (this.#known.get(file) ?? (await readAttachment(file, address).catch(ifAbsent)));
      if (attachment === undefined) unknown.push(address);
      else found.set(file, attachment);
    }
    this.#known = found;
    return { attachments: [...found.values()], unknown };
  }
}

/** A file may be missing or half written. Any other failure must not cut running pods off. */
function ifAbsent(error: NodeJS.ErrnoException): undefined {
  if (error.code === "ENOENT" || error instanceof SyntaxError) return undefined;
  throw error;
}
