import { execFile, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { eventually, stablePort } from "@revoada/harness";
import { expect, onTestFinished, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, expectWritten, joinAll, solo, stableListen, workspace, write } from "./daemons.ts";

const hasKubectl = spawnSync("kubectl", ["version", "--client"]).status === 0;

test.skipIf(!hasKubectl)("after wait, which may start before the daemon, each next step works at once", async () => {
  const folder = workspace();
  const directory = join(folder, "node");
  const waiting = revoada("wait", "--data-dir", directory);
  const flags = ["--name", "attic", "--processes", "own-user", "--face", "kubernetes?listen=127.0.0.1:0"];
  const node = new Daemon(directory, ...solo, "--listen", "127.0.0.1:0", ...flags);
  expect(await waiting).toMatchObject({ code: 0, out: "ready: 1 node, 1 voter; this node serves kubernetes\n" });

  const env = { PATH: process.env["PATH"], HOME: folder, KUBECONFIG: join(folder, "kubeconfig") };
  writeFileSync(env.KUBECONFIG, (await node.run("kubeconfig")).out);
  const kubectl = async (line: string) => (await promisify(execFile)("kubectl", line.split(" "), { env })).stdout;
  expect(await kubectl("get nodes")).toMatch(/attic +Ready/);
  await kubectl("get serviceaccount default");
  await kubectl("cordon attic");
  expect(JSON.parse((await node.run("wait -o json")).out)).toEqual({ nodes: 1, voters: 1, faces: ["kubernetes"] });
});

test("once wait has returned on the founder, the cluster survives the founder's loss", async () => {
  const folder = workspace();
  const founder = new Daemon(join(folder, "a"), "--bootstrap", ...(await stableListen()));
  await founder.until(({ consensus }) => consensus.quorum);
  expect((await founder.run("wait --timeout 3s", 1)).err).toMatch(
    /NODE_NOT_READY: not ready after 3s: 1 of 3 nodes are there/,
  );
  const others = await joinAll([join(folder, "b"), join(folder, "c")], join(founder.directory, "join-token"));
  expect((await founder.run("wait")).out).toBe("ready: 3 nodes, 3 voters\n");
  await founder.daemon.kill();

  const [b, c] = others as [Daemon, Daemon];
  // The other two can have a leader before gossip has noticed the loss. Until then, wait has no reason to refuse.
  await b.until(({ members }) => members.some(({ status }) => status !== "alive"));
  expect((await b.run("wait --timeout 3s", 1)).err).toMatch(/not ready after 3s: .*(voter|quorum|leader)/);
  await eventually(() => write(b, "after"));
  await expectWritten(c, ["after"]);
  await new Daemon(founder.directory).run("wait --nodes 3");
  expect((await b.run("wait --nodes 4 --timeout 3s", 1)).err).toContain("3 of 4 nodes are alive");
});

test("wait names a face whose port is taken and a daemon that hangs, and returns once they work", async () => {
  const port = await stablePort();
  const squatter = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => void squatter.close());
  await once(squatter, "listening");
  const face = ["--face", `kubernetes?listen=127.0.0.1:${port}`];
  const node = new Daemon(join(workspace(), "node"), ...solo, "--listen", "127.0.0.1:0", ...face);
  await node.until(({ faces }) => faces[0]?.state === "failed");
  await expect.poll(async () => (await node.run("wait --timeout 1s", 1)).err).toMatch(/kubernetes: .*EADDRINUSE/);
  node.signal("SIGSTOP");
  expect((await node.run("wait --timeout 1s", 1)).err).toContain("does not answer");
  node.signal("SIGCONT");
  squatter.close();
  await node.run("wait");
});

test.for(["--timeout=soon", "--timeout=0s", "--nodes=0", "--nodes=three"])("wait refuses %s at once", async (flag) => {
  expect(await revoada("wait", flag, "--data-dir", workspace())).toMatchObject({
    code: 2,
    err: expect.stringContaining(flag.split("=")[0]!),
  });
});
