import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import { whyNoNamespaces } from "@revoada/harness/machines";
import { expect, test } from "vitest";
import { workspace } from "./daemons.ts";

const obstacle = whyNoNamespaces() ?? (spawnSync("nft", ["--version"]).status === 0 ? undefined : "nft is missing");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: outages of the whole network: ${obstacle}\n`);

const program = new URL("programs/outage.ts", import.meta.url).pathname;

test.skipIf(obstacle !== undefined)(
  "after an outage of the whole network, all nodes renew their leases before TCP would retransmit, and none is evicted",
  async () => {
    const node = [process.execPath, "--conditions=@revoada/source", program, workspace(), "3200", "9000"];
    const words = ["-n", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", ...node];
    const { stdout } = await promisify(execFile)("unshare", words, { timeout: 170_000, killSignal: "SIGKILL" });
    const outages = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Record<string, number>);
    expect(outages.map(({ shifts }) => shifts)).toEqual([0, 0]);
    // Segments that were lost at the start are retransmitted after 3 and 6.2 s, so 3 s after the outage's end.
    expect(outages[0]?.["renewalMs"]).toBeLessThan(2_900);
  },
);
