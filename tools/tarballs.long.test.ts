/** Runs the examples of the library as a user gets them: packed, and installed by npm into an empty project. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { readSource, root } from "./workspace.ts";

const tarballs: Record<string, string> = {};

function run(cwd: string, [command = "", ...words]: readonly string[], variables = {}): string {
  const env = { ...process.env, LONG_TESTS: undefined, TEST_TALLY: undefined, ...variables };
  const { status, stdout, stderr } = spawnSync(command, words, { cwd, env, encoding: "utf8", timeout: 240_000 });
  expect(status, stdout + stderr).toBe(0);
  return stdout;
}

/** The overrides stand in for a registry: npm takes only the tarballs that the dependencies need. */
function project(ours: readonly string[], others = {}): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-project-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const dependencies = { ...Object.fromEntries(ours.map((name) => [name, tarballs[name]])), ...others };
  writeFileSync(join(directory, "package.json"), JSON.stringify({ type: "module", dependencies, overrides: tarballs }));
  run(directory, ["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", "--prefer-offline"]);
  return directory;
}

function testExample(name: string, directory: string): void {
  const copy = join(directory, "main.ts");
  copyFileSync(join(root, "examples", name, "src/main.ts"), copy);
  const vitest = [process.execPath, "node_modules/vitest/vitest.mjs", "run", "--project", name];
  expect(run(root, vitest, { EXAMPLE_COPY: copy })).toContain("1 passed, 0 failed");
}

beforeAll(() => {
  run(root, [process.execPath, "tools/pack.ts"]);
  for (const file of readdirSync(join(root, "tarballs")))
    tarballs[file.replace(/^revoada-(.*)-[\d.]+\.tgz$/, "@revoada/$1")] = `file:${join(root, "tarballs", file)}`;
}, 300_000);

test("cluster and the Kubernetes face serve the official client", { timeout: 300_000 }, () => {
  const [, version] = /"@kubernetes\/client-node": (\S+)/.exec(readSource("pnpm-workspace.yaml")) ?? [];
  testExample(
    "kubernetes-in-tests",
    project(["@revoada/cluster", "@revoada/face-k8s"], { "@kubernetes/client-node": version }),
  );
});

test(
  "cluster alone runs a durable cluster, installs nothing optional, and names what is missing",
  { timeout: 300_000 },
  () => {
    const directory = project(["@revoada/cluster"]);
    const installed = readdirSync(join(directory, "node_modules/@revoada"));
    expect(installed.filter((name) => /^face-(?!pure-raft)|cri|pod-network|p2p|^node$/.test(name))).toEqual([]);
    testExample("durable-cluster", directory);
    const script = `
    import { Cluster, containers, content, libp2p, prescribedSolo, solo } from "@revoada/cluster";
    const face = () => Cluster.builder().strategy(prescribedSolo()).faceNomad().topology(solo()).start();
    for (const use of [face, containers, content, libp2p]) await Promise.try(use, {}).catch(({ message }) => console.log(message));`;
    const messages = run(directory, [process.execPath, "--input-type=module", "--eval", script]);
    expect(messages.match(/(?<=npm install @revoada\/).*/g)).toEqual([
      "face-nomad",
      "runtime-cri",
      "content-p2p",
      "discovery-libp2p",
    ]);
  },
);

test("the page is served without its sources and without a bundler", { timeout: 300_000 }, () => {
  const directory = project(["@revoada/cluster", "@revoada/face-ui"]);
  expect(readdirSync(join(directory, "node_modules"))).not.toContain("rolldown");
  const script = `
    import { memoryFaceContext } from "@revoada/fabric/memory";
    import { systemClock, systemRandom } from "@revoada/fabric/node";
    import { servedFace } from "@revoada/face-ui";
    const context = memoryFaceContext({ directory: ".", clock: systemClock(), random: systemRandom() });
    await using face = await servedFace({ listen: "127.0.0.1:0" }).start(context);
    console.log(await (await fetch(face.endpoints[0].url + "/main.js")).text());`;
  expect(run(directory, [process.execPath, "--input-type=module", "--eval", script])).toContain("What happened");
});
