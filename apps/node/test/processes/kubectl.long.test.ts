import { execFile, spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { stablePort } from "@revoada/harness";
import { PodWatch, Visitors } from "@revoada/harness/daemons";
import { describe, expect, onTestFinished, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, soloNode, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

const program = `
const server = require("node:http").createServer((request, response) => response.end(process.pid + " " + process.env.GREETING));
server.listen(process.env.PORT, () => console.log("listening"));
process.on("SIGTERM", () => server.close());
`;

const deployment = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web" },
  spec: {
    replicas: 2,
    selector: { matchLabels: { "app.kubernetes.io/name": "web" } },
    template: {
      metadata: { labels: { "app.kubernetes.io/name": "web" } },
      spec: {
        containers: [
          {
            name: "web",
            command: [process.execPath, "--eval", program],
            env: [{ name: "GREETING", value: "hello" }],
            ports: [{ containerPort: 8080 }],
            // Callers hear of its end before it ends.
            lifecycle: { preStop: { sleep: { seconds: 1 } } },
            readinessProbe: { httpGet: { path: "/", port: 8080 }, periodSeconds: 1 },
          },
        ],
      },
    },
  },
};

/** A node that runs pods and serves the API of Kubernetes, and `kubectl` for it. */
async function start() {
  const folder = workspace();
  const directory = join(folder, "data");
  const face = `kubernetes?listen=127.0.0.1:${await stablePort()}`;
  const settings = ["--name", "n1", "--processes", "own-user", "--face", face];
  const daemon = await soloNode(directory, ...settings);
  const kubeconfig = join(folder, "kubeconfig");
  const { out } = await revoada("kubeconfig", "--data-dir", directory);
  writeFileSync(kubeconfig, out);
  const again = (): Daemon => new Daemon(directory, ...settings);
  const environment = { ...process.env, KUBECONFIG: kubeconfig, HOME: folder };
  const kubectl = async (...words: readonly string[]): Promise<string> =>
    (await promisify(execFile)("kubectl", [...words], { env: environment, timeout: 60_000 })).stdout.trim();
  return { folder, daemon, again, kubectl, environment };
}

const hasKubectl = spawnSync("kubectl", ["version", "--client"]).status === 0;

describe.skipIf(!hasKubectl)("an unmodified kubectl", () => {
  test("runs, inspects, updates and deletes a Deployment without a failed request", async () => {
    const { folder, daemon, again, kubectl, environment } = await start();
    const file = join(folder, "web.json");
    writeFileSync(file, JSON.stringify(deployment));
    expect(await kubectl("apply", "-f", file)).toBe("deployment.apps/web created");
    await kubectl("rollout", "status", "deployment/web", "--timeout=60s");
    expect(await kubectl("logs", "deployment/web")).toBe("listening");
    expect(await kubectl("exec", "deployment/web", "--", "sh", "-c", "echo $GREETING")).toBe("hello");
    expect(await kubectl("get", "pods", "-o", "jsonpath={.items[*].spec.nodeName}")).toBe("n1 n1");

    const forward = spawn("kubectl", ["port-forward", "deployment/web", ":8080"], {
      env: environment,
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void forward.kill());
    const url = await new Promise<string>((resolve) => {
      forward.stdout.once("data", (line: Buffer) => resolve(`http://${/127\.0\.0\.1:\d+/.exec(line.toString())?.[0]}`));
    });
    const before = await (await fetch(url)).text();
    expect(before).toMatch(/^\d+ hello$/);

    // The daemon stops; its programs do not.
    await daemon.stop();
    process.kill(Number.parseInt(before, 10), 0);
    const second = again();
    await untilReady(second);
    expect(await kubectl("exec", "deployment/web", "--", "sh", "-c", "echo $GREETING")).toBe("hello");
    process.kill(Number.parseInt(before, 10), 0);

    const pods = new PodWatch({ running: () => [second] }, "default");
    const visitors = new Visitors(() => pods.ready("web"));
    await kubectl("set", "env", "deployment/web", "GREETING=goodbye");
    await kubectl("rollout", "status", "deployment/web", "--timeout=60s");
    await visitors.stop();
    await pods.close();
    expect(visitors.answered).toBeGreaterThan(0);
    expect(visitors.failed).toBe(0);
    // kubectl can choose an old pod that is still stopping.
    await expect.poll(() => kubectl("exec", "deployment/web", "--", "sh", "-c", "echo $GREETING")).toBe("goodbye");
    await kubectl("delete", "deployment", "web");
    await kubectl("wait", "--for=delete", "pod", "--selector=app.kubernetes.io/name=web", "--timeout=60s");
    expect(() => process.kill(Number.parseInt(before, 10), 0)).toThrow("ESRCH");
  });
});
