import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { temporaryDirectory } from "./helpers.ts";

/** Runs in a process of its own, because other tests have imported the face in this one. */
const script = `
import { registerHooks } from "node:module";
import { Cluster } from "@revoada/cluster";
import { silentLogger } from "@revoada/fabric";
import { startNode } from "../../../packages/host/src/start/host-node.ts";

const steps = new Set();
const { start } = Cluster.prototype;
Cluster.prototype.start = function (...words) {
  steps.add("consensus");
  return start.apply(this, words);
};
registerHooks({
  load(url, context, next) {
    if (url.includes("/face-nomad/")) steps.add("face");
    return next(url, context);
  },
});
const node = await startNode({
  config: {
    dataDir: process.argv[1],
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
console.log(JSON.stringify({ steps: [...steps], error: node.status().faces[0].error }));
await node.stop();
`;

test("a node imports its faces before it starts consensus, and starts without a missing one", async () => {
  const words = ["--conditions=@revoada/source", "--input-type=module", "--eval", script, temporaryDirectory()];
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: import.meta.dirname });
  expect(JSON.parse(stdout)).toEqual({
    steps: ["face", "consensus"],
    error: expect.stringContaining("it is not installed here"),
  });
});
