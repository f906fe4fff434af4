import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { FabricError } from "@revoada/fabric";
import { unlessCode, unlessMissing } from "@revoada/utils";
import { addressAt, type Cidr, formatCidr } from "../core/ipv4.ts";

/** The host's end of the probe's link. */
export const probeLink = "revoada-probe";
/** As the `host-local` plugin writes a lease: a sandbox and its interface. */
export const probeLease: string = `${probeLink}\r\neth0`;

/** Takes the highest address that no pod has, or that of an earlier start. The `host-local` plugin skips an address whose file exists. */
export async function leaseProbeAddress(directory: string, pods: Cidr): Promise<string> {
  await mkdir(directory, { recursive: true });
  const size = 2 ** (32 - pods.bits);
  const addresses = Array.from({ length: Math.min(size, 256) - 3 }, (_, at) => addressAt(pods, size - 2 - at));
  for (const address of addresses)
    if ((await readFile(join(directory, address), "utf8").catch(unlessMissing)) === probeLease) return address;
  for (const address of addresses) {
    const written = writeFile(join(directory, address), probeLease, { flag: "wx" });
    if (await written.then(() => true, unlessCode("EEXIST"))) return address;
  }
  throw new FabricError("NETWORK_UNUSABLE", `pods have all addresses of ${formatCidr(pods)}`, { retryable: true });
}
