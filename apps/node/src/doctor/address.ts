import { readNodeFile } from "@revoada/host";
import { dataPaths } from "@revoada/host/client";
import { ignore } from "@revoada/utils";
import { findListen } from "../address/await-address.ts";
import { addressOnLink, fixedAddressOf, linkRenamed, noAddressOn } from "../address/own-address.ts";
import { type HostAddress, hostAddresses } from "../setup/host-address.ts";
import { failed, type Finding, ok, warning } from "./finding.ts";
import type { Subject } from "./subject.ts";

/** Whether the machine has the address that the node needs. The check of the ports judges a fixed one that the node has never had. */
export async function checkAddress(
  { config, status }: Subject,
  addresses: readonly HostAddress[] = hostAddresses(),
): Promise<readonly Finding[]> {
  const file = await readNodeFile(dataPaths(config.dataDir)).catch(ignore("only root may read it"));
  const previous = status?.listen[0] ?? file?.listen;
  const link = config.interface;
  if (link === undefined) {
    const found = await findListen(config, previous, addresses);
    return "problem" in found ? [failed(found.problem.detail, found.problem.remedy)] : [];
  }
  const own = addressOnLink(link, fixedAddressOf(previous), addresses);
  if (own?.link === link) return [ok(`follows ${link}, now at ${own.address}`)];
  const { detail, remedy } = own === undefined ? noAddressOn(link, addresses) : linkRenamed(link, own);
  return [(own === undefined ? failed : warning)(detail, remedy)];
}
