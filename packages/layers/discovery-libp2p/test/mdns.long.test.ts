import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const network = "ip link set lo up; ip address add 10.0.0.1/24 dev lo; ip route add 224.0.0.0/4 dev lo";
const hasNamespaces = spawnSync("unshare", ["--net", "sh", "-ec", network]).status === 0;
if (!hasNamespaces) process.stderr.write("SKIPPED: mDNS needs a network namespace, and so root\n");

async function outputOf(fixture: string): Promise<unknown> {
  const program = [process.execPath, "--conditions=@revoada/source", join(import.meta.dirname, "fixtures", fixture)];
  const words = ["--net", "sh", "-ec", `${network}; exec "$@"`, "sh", ...program];
  const { stdout } = await promisify(execFile)("unshare", words, { timeout: 30_000 });
  return JSON.parse(stdout);
}

test.skipIf(!hasNamespaces)(
  "mDNS answers a flood once a second, and ignores broken and oversized packets",
  async () => {
    expect(await outputOf("flood-mdns.ts")).toEqual({ peer: ["/ip4/10.0.0.1/tcp/4"], atOnce: 1, afterPause: 2 });
  },
);

test.skipIf(!hasNamespaces)("mDNS finds that of an earlier release, and is found by it", async () => {
  expect(await outputOf("meet-mdns.ts")).toEqual({
    byOurs: ["/ip4/10.0.0.1/tcp/1"],
    byTheirs: ["/ip4/10.0.0.1/tcp/2"],
  });
});
