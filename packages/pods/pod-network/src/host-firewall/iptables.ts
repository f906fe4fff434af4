import { readFile } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import { run } from "../command.ts";

/** The legacy program has one lock for all its users, and Docker takes it often while it starts. */
const waitForLock = "--wait 5";

/** One table of one of the two kinds of iptables. A kernel can have both, and a packet must pass both. */
export interface IptablesListing {
  /** The table's name in nftables, or `iptables-legacy`. */
  readonly name: string;
  readonly program: string;
  /** The output of `--list-rules`. */
  readonly listing: string;
}

async function list(name: string, program: string, table: string): Promise<IptablesListing | undefined> {
  const listing = await run(`${program} ${waitForLock} --table ${table} --list-rules`).catch(
    ignore("iptables is optional, and cannot list all that nft writes"),
  );
  return listing === undefined ? undefined : { name, program, listing };
}

/** Lists a table with each kind of iptables that the host has. */
export async function listIptables(table: "filter" | "nat"): Promise<readonly IptablesListing[]> {
  // Asking for a legacy table that is not loaded would load it.
  const loaded = await readFile("/proc/net/ip_tables_names", "utf8").catch(ignore("no legacy table is loaded", ""));
  const listings = [
    await list(`ip ${table}`, "iptables-nft", table),
    loaded.includes(table) ? await list("iptables-legacy", "iptables-legacy", table) : undefined,
  ];
  return listings.filter((one) => one !== undefined);
}

/** Commits a script as one transaction, and keeps the rules that it does not name. */
export async function restoreIptables({ program }: IptablesListing, script: string): Promise<void> {
  await run(`${program}-restore ${waitForLock} --noflush`, script);
}
