import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";

/** The test of the packed tarballs names a copy in a project of its own. */
const copy = process.env["EXAMPLE_COPY"];
const main =
  copy === undefined ? ["--conditions=@revoada/source", join(import.meta.dirname, "../src/main.ts")] : [copy];
const patience = { timeout: 45_000 };

function member(directory: string, ...rest: string[]) {
  const child = spawn(process.execPath, [...main, directory, ...rest], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  let output = "";
  child.stdout.on("data", (chunk) => (output += chunk));
  return {
    directory,
    printed: (text: string) => output.includes(text),
    end: (signal: NodeJS.Signals) => (child.kill(signal), exited),
    async runningPods(): Promise<string[]> {
      const [response] = await once(get({ socketPath: join(directory, "faces/pod-list/socket") }), "response");
      const pods = (await json(response)) as any[];
      return pods.filter(({ status }) => status?.phase === "Running").map(({ metadata }) => metadata.name);
    },
  };
}

test(
  "three processes run a Deployment, hand the duty over, and resume from a directory",
  { timeout: 180_000 },
  async () => {
    const root = mkdtempSync(join(tmpdir(), "durable-"));
    const token = join(root, "1/join-token");
    const members = [member(join(root, "1"), "127.0.0.1:0", "bootstrap")];
    onTestFinished(async () => {
      await Promise.all(members.map((one) => one.end("SIGINT")));
      rmSync(root, { recursive: true });
    });
    await expect.poll(() => existsSync(token), patience).toBe(true);
    members.push(...["2", "3"].map((name) => member(join(root, name), "127.0.0.1:0", token)));
    await expect.poll(() => members.every((one) => one.printed("ready")), patience).toBe(true);
    await expect.poll(() => members[1]!.runningPods(), patience).toHaveLength(3);
    const pods = await members[1]!.runningPods();

    const holder = () => members.find((one) => one.printed("on duty"));
    await expect.poll(holder, patience).toBeDefined();
    const [stopped] = members.splice(members.indexOf(holder()!), 1);
    expect(await stopped!.end("SIGTERM")).toEqual([0, null]);
    await expect.poll(holder, patience).toBeDefined();
    members.push(member(stopped!.directory, "127.0.0.1:0", token));
    await expect.poll(() => members[2]!.printed("ready"), patience).toBe(true);
    await expect.poll(() => members[2]!.runningPods(), patience).toEqual(pods);
  },
);
