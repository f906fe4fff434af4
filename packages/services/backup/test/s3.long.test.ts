import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { partTags } from "../src/core/listing.ts";
import type { BackupRepository } from "../src/core/types.ts";
import { Restic } from "../src/restic.ts";
import { fakeHost, signal } from "./fake-host.ts";

const pathOf = (name: string) => spawnSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).stdout.trim();
const missing = ["restic", "weed", "socat", "openssl", "curl", "ip", "ssh"].find((name) => pathOf(name) === "");
const canIsolate = spawnSync("unshare", ["--net", "--mount", "true"]).status === 0;
const obstacle = missing ?? (canIsolate ? undefined : "network and mount namespaces");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: backups to S3 need ${obstacle}\n`);

/** The system's may be an older one, which does not repeat the same requests. */
const restics = [...new Set(["restic", "/usr/bin/restic"].map(pathOf))].filter(Boolean);
const environment = { AWS_ACCESS_KEY_ID: "the-key-id", AWS_SECRET_ACCESS_KEY: "the-secret-key" };
const password = "correct-horse";
const s3 = "s3:http://127.0.0.1:8333";
const patience = { timeout: 60_000, interval: 200 };
/** Its parts talk through sockets with fixed names in /tmp, and would join any other SeaweedFS of the machine. The program may be below /tmp too. */
const weedScript = `set -e
exec 3<"$(command -v weed)"
mount --bind . /tmp
cd /tmp
exec /proc/self/fd/3 server -dir=. -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=16 -volume.max=100 -s3 -s3.config=s3.json
`;

// The servers and restic run in a network namespace that has only loopback.
describe.skipIf(obstacle !== undefined)("with SeaweedFS as the S3 server", { timeout: 120_000 }, () => {
  let directory: string;
  let keeper: ChildProcess;
  const servers: ChildProcess[] = [];
  const inside = (words: string) => [`--net=/proc/${keeper.pid}/ns/net`, ...words.split(" ")];
  const run = (words: string) => promisify(execFile)("nsenter", inside(words), { cwd: directory });
  const start = (words: string) => spawn("nsenter", inside(words), { cwd: directory, stdio: "ignore", detached: true });
  const listening = (url: string) => vi.waitFor(() => run(`curl -ks --noproxy * ${url}`), patience);

  async function stop(server: ChildProcess): Promise<void> {
    if (server.exitCode !== null || server.signalCode !== null) return;
    process.kill(-server.pid!, "SIGKILL");
    await once(server, "exit");
  }

  function open(program: string, repository: Partial<BackupRepository>): Restic {
    const restic = join(fakeHost().directory, "restic");
    writeFileSync(restic, `#!/bin/sh\nexec nsenter ${inside(program).join(" ")} "$@"\n`, { mode: 0o755 });
    return new Restic(
      fakeHost({ restic }),
      { location: `${s3}/backups`, environment, password, ...repository },
      signal,
    );
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "revoada-s3-"));
    const holder = spawn("unshare", ["--net", "sh", "-ec", "ip link set lo up; echo; read line"]);
    keeper = holder;
    await once(holder.stdout, "data");
    const credentials = [{ accessKey: environment.AWS_ACCESS_KEY_ID, secretKey: environment.AWS_SECRET_ACCESS_KEY }];
    const identities = [{ name: "owner", credentials, actions: ["Admin", "Read", "Write", "List"] }];
    writeFileSync(join(directory, "s3.json"), JSON.stringify({ identities }));
    writeFileSync(join(directory, "weed.sh"), weedScript);
    await run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=s3 -keyout tls.key -out tls.pem");
    servers.push(
      start("unshare --mount sh weed.sh"),
      start("socat OPENSSL-LISTEN:8443,fork,cert=tls.pem,key=tls.key,verify=0 TCP:127.0.0.1:8333"),
    );
    await listening("https://127.0.0.1:8443");
  }, 120_000);

  afterAll(async () => {
    await Promise.all(servers.map(stop));
    keeper.kill();
    rmSync(directory, { recursive: true });
  });

  async function backUpThroughOutage(program: string, index: number): Promise<void> {
    const port = 9000 + index;
    const forward = () => start(`socat TCP-LISTEN:${port},fork,reuseaddr TCP:127.0.0.1:8333`);
    let proxy = forward();
    onTestFinished(() => stop(proxy));
    await listening(`http://127.0.0.1:${port}`);
    const location = `s3:http://127.0.0.1:${port}/new-${index}`;
    const restic = open(program, { location });
    await restic.openOrCreate();
    await expect(open(program, { location, password: "wrong" }).openOrCreate()).rejects.toMatchObject({
      code: "BACKUP_WRONG_PASSWORD",
    });

    const text = randomBytes(2 ** 20).toString("hex");
    await using writer = restic.writer("n_data.tar", partTags({ id: "one", cluster: "own", startedMs: 1 }));
    // It reads its input once it has opened the repository.
    await writer.write(Buffer.from(text));
    await stop(proxy);
    const finished = writer.finish();
    await expect.poll(() => writer.stderr, patience).toContain("retrying");
    proxy = forward();
    await finished;
    const [backup] = await restic.list();
    await using reader = restic.reader(backup!.snapshots[0]!);
    expect((await reader.finish()) === text).toBe(true);
  }

  test("each restic makes a new bucket, and its backup outlasts an outage", async () => {
    await expect(Promise.all(restics.map(backUpThroughOutage))).resolves.toHaveLength(restics.length);
  });

  test.for(restics)("%s has each fault named, without a secret", async (program) => {
    const faults: readonly (readonly [Partial<BackupRepository>, RegExp])[] = [
      [{ environment: { ...environment, AWS_ACCESS_KEY_ID: "another-key-id" } }, /access key ID/i],
      [{ environment: { ...environment, AWS_SECRET_ACCESS_KEY: "another-secret-key" } }, /signature/],
      [{ location: "s3:http://127.0.0.1:9/backups" }, /connection refused/],
      [{ location: "s3:http://s3.invalid/backups" }, /lookup s3\.invalid/],
      [{ location: "s3:https://127.0.0.1:8443/backups" }, /x509/],
      [{ location: "rest:http://anna:the-secret-key@127.0.0.1:9/" }, /connection refused/],
      // On a busy machine, restic can lose what ssh has said in every attempt.
      [{ location: "sftp://anna@127.0.0.1:9//backups" }, /Connection refused|sftp session/],
    ];
    // The clock stands still, so no timeout ends restic.
    const checks = faults.map(async ([repository, cause]) => {
      const restic = open(program, repository);
      for (const message of await Promise.all([restic.openOrCreate().catch(String), restic.list().catch(String)])) {
        expect(message).toMatch(cause);
        expect(message).not.toMatch(/secret-key|key-id|correct-horse|found no repository|retrying/);
      }
    });
    await Promise.all(checks);
  });
});
