import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { updateScript } from "../src/core/nft-table.ts";
import { reservations, service } from "./objects.ts";
import { rulesOf } from "./rules.ts";

/** Runs scripts in a new network namespace and lists the resulting ruleset. */
function inKernel(...scripts: string[]) {
  const program = 'for script; do echo "$script" | nft -f -; done; nft list ruleset';
  return spawnSync("unshare", ["--net", "sh", "-ec", program, "sh", ...scripts], { encoding: "utf8" });
}

test.skipIf(inKernel().status !== 0)(
  "incremental updates leave the kernel with the same rules as a fresh start (needs root and nft)",
  () => {
    const ports = ["TCP", "UDP", "SCTP"].map((protocol) => ({ name: "http", port: 80, nodePort: 30_000, protocol }));
    const spec = {
      type: "LoadBalancer",
      ports,
      sessionAffinity: "ClientIP",
      externalTrafficPolicy: "Local",
      loadBalancerSourceRanges: ["192.0.2.5/24"],
    };
    const headless = { clusterIP: "None" };
    const tables = [
      rulesOf(service("web", spec, ["10.244.0.2", "10.244.1.2"]), service("0-same-address", spec)),
      rulesOf(service("web", {}, ["10.244.1.2"])),
      rulesOf(service("web", headless, ["10.244.0.2", "10.244.1.2"]), reservations("web", "10.96.0.31")),
      rulesOf(service("web", headless), reservations("web", "10.96.0.31", "10.96.0.32")),
      rulesOf(),
      rulesOf(service("web", spec, ["10.244.0.3"])),
    ].map(({ table }) => table);
    const updated = inKernel(...tables.map((table, index) => updateScript(tables[index - 1], table)));
    const fresh = inKernel(...tables.map((table) => updateScript(undefined, table)));
    expect(updated.stderr + fresh.stderr).toBe("");
    expect(updated.stdout.split(/[\s,]+/).toSorted()).toEqual(fresh.stdout.split(/[\s,]+/).toSorted());
  },
);

test.skipIf(inKernel().status !== 0)(
  "a firewall that drops forwarded packets is found until it has an exception, and an old kernel with the features passes (needs root and nft)",
  () => {
    const program = `const { droppingFirewall, whyTooOld } = await import(process.argv[1]);
      const found = [await whyTooOld("4.18.0-553.el8")];
      for (const command of ["flush ruleset", "table inet wall { chain forward { type filter hook forward priority 0; policy drop; }; }", "add rule inet wall forward iifname revoada0 accept"]) {
        child_process.execFileSync("nft", [command]);
        found.push(await droppingFirewall("10.244.0.0/16"));
      }
      console.log(JSON.stringify(found));`;
    const node = [
      process.execPath,
      "--conditions=@revoada/source",
      "-e",
      program,
      import.meta.dirname + "/../src/host-checks.ts",
    ];
    const { stdout, stderr } = spawnSync("unshare", ["--net", ...node], { encoding: "utf8" });
    expect(stdout.trim(), stderr).toBe('[null,null,"inet wall",null]');
  },
);
