import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

const canHideProc = spawnSync("unshare", ["--mount", "mount", "-t", "tmpfs", "none", "/proc"]).status === 0;

/** Prints what a child of the leader wrote before its output closed. */
const script = `
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { ProcessFamily } from "${new URL("../src/supervisor/process-table.ts", import.meta.url).href}";
const child = "trap 'echo terminated' TERM; echo >&2; while [ $((round += 1)) -lt 300 ]; do sleep 0.1; done; echo survived";
const leader = spawn("sh", ["-c", '(' + child + ') & wait'], { detached: true });
await once(leader.stderr, "data");
const family = new ProcessFamily(undefined, "unused/", leader.pid);
family.signal("SIGTERM");
await once(leader.stdout, "readable");
console.log(await family.kill(), (await text(leader.stdout)).trim());
`;

test.skipIf(!canHideProc)("without /proc, a signal and a kill reach the children of a program", () => {
  const hidden = ["--mount", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "sh"];
  const { stdout, stderr } = spawnSync("unshare", [...hidden, process.execPath, "--input-type=module", "-"], {
    input: script,
    encoding: "utf8",
  });
  expect({ stdout, stderr }).toEqual({ stdout: "true terminated\n", stderr: "" });
});
