import { registerHooks } from "node:module";
import { Cluster } from "@revoada/cluster";
import { silentLogger } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { startNode } from "../src/daemon/daemon.ts";
import { temporaryDirectory } from "./helpers.ts";

test("a node imports its faces before it starts consensus, and starts without a missing one", async () => {
  const start = vi.spyOn(Cluster.prototype, "start");
  const loadsFace = vi.fn();
  const hooks = registerHooks({
    load(url, context, next) {
      if (url.includes("/face-nomad/")) loadsFace();
      return next(url, context);
    },
  });
  onTestFinished(() => hooks.deregister());
  const node = await startNode({
    config: {
      dataDir: temporaryDirectory(),
      bootstrap: true,
      topology: "solo",
      strategy: "solo",
      listen: "127.0.0.1:0",
      adminListen: "127.0.0.1:0",
      logLevel: "silent",
      faces: [{ package: "@revoada/face-missing" }, { package: "@revoada/face-nomad", serve: false }],
    },
    logger: silentLogger,
    signal: new AbortController().signal,
  });
  onTestFinished(() => node.stop());
  expect(loadsFace).toHaveBeenCalledBefore(start);
  expect(node.status().faces?.[0]?.error).toContain("it is not installed here");
});
