import { spawn } from "node:child_process";
import { once } from "node:events";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { nodeArguments, until } from "@revoada/harness";
import { expect, onTestFinished, test } from "vitest";
import { revoada } from "./cli.ts";
import { solo, workspace } from "./daemons.ts";

test.skipIf(process.platform !== "linux")("a daemon keeps running when its log file is on a full disk", async () => {
  const place = ["--data-dir", join(workspace(), "node")];
  await using full = await open("/dev/full", "w");
  const daemon = spawn(process.execPath, [...nodeArguments, "up", ...place, ...solo, "--listen", "127.0.0.1:0"], {
    stdio: ["ignore", "ignore", full.fd],
  });
  onTestFinished(() => void daemon.kill("SIGKILL"));
  const exit = once(daemon, "exit");
  await until("a healthy daemon", async () => (await revoada("health", ...place)).code === 0);
  daemon.kill("SIGTERM");
  expect(await exit).toEqual([0, null]);
});
