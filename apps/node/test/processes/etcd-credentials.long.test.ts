import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { statSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { Daemon, revoada, until, workspace } from "./revoada.ts";

const hasEtcdctl = spawnSync("etcdctl", ["version"]).status === 0;
const asUser = (directory: string): string => `--cert ${directory}/client.crt --key ${directory}/client.key`;

test.runIf(hasEtcdctl)(
  "etcdctl gets in by certificate or token, until they are revoked or retired",
  { timeout: 120_000 },
  async () => {
    const folder = workspace();
    const flags = "--bootstrap --topology solo --strategy solo --listen 127.0.0.1:0 --face etcd?listen=127.0.0.1:0";
    const node = new Daemon(join(folder, "node"), ...flags.split(" "));
    const status = await node.until(({ faces }) => faces[0]?.state === "serving", 60_000);
    const url = /https:[^"]+/.exec(JSON.stringify(status.faces))?.[0];
    const credential = async (line: string): Promise<string> => {
      const { code, out, err } = await revoada("credential", ...line.split(" "), "--data-dir", node.directory);
      expect(code, err).toBe(0);
      return out.trim();
    };
    const start = (line: string) => {
      const child = spawn("etcdctl", `--endpoints ${url} --cacert app/ca.crt ${line}`.split(" "), { cwd: folder });
      onTestFinished(() => void child.kill());
      return child;
    };
    const etcdctl = async (line: string): Promise<string> => {
      const { stdout, stderr } = start(line);
      return (await Promise.all([text(stdout), text(stderr)])).join("");
    };
    const eventually = (line: string, output: string) =>
      until(output, async () => (await etcdctl(line)).includes(output) || undefined);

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
    for (const user of ["old", "new"]) await eventually(`${asUser(user)} get /app/a`, "/app/a\n1");
    await credential("retire");
    await eventually(`${asUser("old")} get /app/a`, "Error: etcdserver:");
    await eventually(reader, "authentication failed");
  },
);
