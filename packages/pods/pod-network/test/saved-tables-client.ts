/** Runs in network and mount namespaces of its own, and fails unless the tables of NetworkPolicies follow on a full disk. */
import { equal, match } from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setOf } from "../src/core/nft-table.ts";
import { hasPolicyRules } from "../src/firewall.ts";
import { SavedTables } from "../src/policies/saved-tables.ts";

const [directory = ""] = process.argv.slice(2);
const filler = join(directory, "filler");
const nft = (command: string) => execFileSync("nft", [command], { encoding: "utf8" });
const fill = () => spawnSync("sh", ["-c", 'cat /dev/zero >>"$0"', filler]);
const tablesWith = (address: string) => ({
  ip: { chains: new Map(), sets: new Map([["peers", setOf("ipv4_addr", [address])]]) },
  bridge: { chains: new Map(), sets: new Map() },
});
const expectPeer = (address: string) => match(nft("list ruleset"), new RegExp(`elements = \\{ ${address} \\}`));

execFileSync("mount", ["-t", "tmpfs", "-o", "size=1m", "tmpfs", directory]);
const tables = new SavedTables(directory);
await tables.apply(tablesWith("10.244.1.1"));
fill();
await tables.apply(tablesWith("10.244.1.2"));
expectPeer("10.244.1.2");

// The next process must not bring the rules of the old copy back.
equal(await new SavedTables(directory).repair(), false);
equal(hasPolicyRules(directory), true);
expectPeer("10.244.1.2");

fill();
nft("flush ruleset");
equal(await tables.repair(), true);
expectPeer("10.244.1.2");

rmSync(filler);
await tables.repair();
nft("flush ruleset");
equal(await new SavedTables(directory).repair(), true);
expectPeer("10.244.1.2");

await tables.remove();
fill();
await tables.apply(tablesWith("10.244.1.3"));
expectPeer("10.244.1.3");
await new SavedTables(directory).remove();
equal(nft("list ruleset"), "");
