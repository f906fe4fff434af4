/** Runs in network and mount namespaces of its own: gives some Services an endpoint, replaces it, and prints the kernel's rules. */
import { deepEqual } from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Firewall } from "../src/firewall.ts";
import { service } from "./objects.ts";
import { rulesOf } from "./rules.ts";

const [directory = "", count, disk] = process.argv.slice(2);
const rulesWith = (address: string) =>
  rulesOf(
    Array.from({ length: Number(count) }, (_, index) =>
      service(`web${index}`, { clusterIP: `10.96.${1 + (index >> 8)}.${index % 256}` }, [address]),
    ).flat(),
  );

execFileSync("mount", ["-t", "tmpfs", "-o", "size=4m", "tmpfs", directory]);
if (disk === "full") spawnSync("cp", ["/dev/zero", join(directory, "filler")]);
await using firewall = new Firewall(directory);
await firewall.apply(rulesWith("10.244.1.2"));
await firewall.apply(rulesWith("10.244.1.3"));
deepEqual(readdirSync(directory), disk === "full" ? ["filler"] : []);
execFileSync("nft", ["list", "ruleset"], { stdio: "inherit" });
