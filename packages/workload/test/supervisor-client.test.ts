import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "@revoada/fabric/node";
import { expect, onTestFinished, test } from "vitest";
import { SupervisorClient } from "../src/agent/supervisor-client.ts";

test("a supervisor that dies before it accepts the connection is replaced", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-client-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const socket = join(directory, "socket");
  const dying = createServer().listen(socket);
  await once(dying, "listening");
  const logLimits = { fileBytes: 1_024, files: 2, runs: 2 };
  const options = {
    socket,
    instance: "client-test",
    logLimits,
    controlGroups: false,
    errorLog: join(directory, "log"),
  };
  await using client = new SupervisorClient(options, systemClock(), { onExit() {}, onNotice() {} });
  const hello = client.hello();
  dying.close();
  await expect(hello).resolves.toHaveProperty("pid");
  await client.request({ verb: "shutdown", graceMs: 0 });
});
