import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { statSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { Daemon, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

const hasEtcdctl = spawnSync("etcdctl", ["version"]).status === 0;
const asUser = (directory: string): string => `--cert ${directory}/client.crt --key ${directory}/client.key`;

test.runIf(hasEtcdctl)("etcdctl gets in by certificate or token, until they are revoked or retired", async () => {
  const folder = workspace();
  const flags = "--bootstrap --topology solo --strategy solo --listen 127.0.0.1:0 --face etcd?listen=127.0.0.1:0";
  const node = new Daemon(join(folder, "node"), ...flags.split(" "));
  await untilReady(node);
  const status = await node.status();
  const url = /https:[^"]+/.exec(JSON.stringify(status.faces))?.[0];
  const credential = async (line: string) => (await node.run(`credential ${line}`)).out.trim();
  const start = (line: string) => {
    const child = spawn("etcdctl", `--endpoints ${url} --cacert app/ca.crt ${line}`.split(" "), { cwd: folder });
    onTestFinished(() => void child.kill());
    return child;
  };
  const etcdctl = async (line: string): Promise<string> => {
    const { stdout, stderr } = start(line);
    return (await Promise.all([text(stdout), text(stderr)])).join("");
  };

  await credential(`create --user app --group other --group etcd:readwrite:/app/ --certificate ${folder}/app`);
  expect(statSync(join(folder, "app/client.key")).mode & 0o777).toBe(0o600);
  expect(await etcdctl(`${asUser("app")} put /app/a 1`)).toBe("OK\n");
  expect(await etcdctl(`${asUser("app")} put /b 1`)).toContain("permission denied");
  expect(await etcdctl("get /app/a")).toContain("user name is empty");
  const reader = `--user anna:${await credential("create --user anna --group etcd:read --audience etcd")} get /app/a`;
  expect(await etcdctl(reader)).toBe("/app/a\n1\n");

  const watch = start(`${asUser("app")} watch --rev 1 /app/a`);
  const ending = text(watch.stderr);
  await once(watch.stdout, "data");
  await credential("revoke --user app");
  expect(await ending).toContain("canceled");
  expect(await etcdctl(`${asUser("app")} get /app/a`)).toContain("invalid auth token");

  await credential(`create --user old --group etcd:read --certificate ${folder}/old`);
  await credential("rotate");
  await credential(`create --user new --group etcd:read --certificate ${folder}/new`);
  for (const user of ["old", "new"])
    await expect.poll(() => etcdctl(`${asUser(user)} get /app/a`)).toContain("/app/a\n1");
  await credential("retire");
  await expect.poll(() => etcdctl(`${asUser("old")} get /app/a`)).toContain("Error: etcdserver:");
  await expect.poll(() => etcdctl(reader)).toContain("authentication failed");
});
