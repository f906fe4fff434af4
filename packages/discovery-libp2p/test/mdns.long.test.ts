import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const network = "ip link set lo up; ip address add 10.0.0.1/24 dev lo; ip route add 224.0.0.0/4 dev lo";
const hasNamespaces = spawnSync("unshare", ["--net", "sh", "-ec", network]).status === 0;
if (!hasNamespaces) process.stderr.write("SKIPPED: mDNS needs a network namespace, and so root\n");

test.skipIf(!hasNamespaces)("mDNS finds that of an earlier release, and is found by it", async () => {
  const program = [
    process.execPath,
    "--conditions=@revoada/source",
    join(import.meta.dirname, "fixtures/meet-mdns.ts"),
  ];
  const words = ["--net", "sh", "-ec", `${network}; exec "$@"`, "sh", ...program];
  const { stdout } = await promisify(execFile)("unshare", words, { timeout: 30_000 });
  expect(JSON.parse(stdout)).toEqual({ byOurs: ["/ip4/10.0.0.1/tcp/1"], byTheirs: ["/ip4/10.0.0.1/tcp/2"] });
});
