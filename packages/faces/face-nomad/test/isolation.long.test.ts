import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { unmountMemory } from "@revoada/utils/runtime";
import { describe, expect, test } from "vitest";
import { driverConfig } from "../src/job/driver-config.ts";
import { containerSettings } from "../src/worker/isolation.ts";
import { Cluster } from "./support/cluster.ts";
import { job, task } from "./support/jobs.ts";

const docker = (Config: object) => containerSettings(driverConfig({ Config } as never), (text) => text);
const exec = (script: string, options = {}, fields = {}) =>
  task(script, { Driver: "exec", Config: { ...task(script).Config, ...options }, ...fields });

test.for([
  ["app", "Always"],
  ["localhost:5000/app", "Always"],
  ["app:latest", "Always"],
  ["app:1", "IfNotPresent"],
  [`app:latest@sha256:${"0".repeat(64)}`, "IfNotPresent"],
])("the image %s has the pull policy %s", ([image, policy]) => {
  expect(docker({ image }).pullPolicy).toBe(policy);
});

test("a docker task has a seccomp filter and no NET_RAW, and cap_add overrides cap_drop", () => {
  const { seccompProfile, capabilities } = docker({ image: "app" }).security ?? {};
  expect([seccompProfile?.type, capabilities?.drop]).toEqual(["RuntimeDefault", ["ALL"]]);
  expect(capabilities?.add?.filter((name) => name.startsWith("NET"))).toEqual(["NET_BIND_SERVICE"]);
  expect(docker({ cap_drop: ["all"], cap_add: ["cap_chown"] }).security?.capabilities?.add).toEqual(["CHOWN"]);
});

test("registration refuses capabilities beyond Nomad's, and says what exec lacks", async () => {
  const nomad = await new Cluster().start();
  await expect(nomad.run(job({}, { Tasks: [exec("true", { cap_add: ["sys_admin"] })] }))).rejects.toThrow(
    "driver does not allow the following capabilities: sys_admin",
  );
  expect((await nomad.run(job({}, { Tasks: [exec("true")] }))).Warnings).toContain("no chroot");
});

const mayMount = process.getuid?.() === 0 && spawnSync("unshare", ["--mount", "true"]).status === 0;

describe.skipIf(!mayMount)("on a node that runs as root", () => {
  test("an exec task is nobody with Nomad's capabilities, and its secrets are in memory until it ends", async () => {
    const nomad = await new Cluster().start();
    await nomad.addProcessNode();
    const script =
      "echo $(id -u) $(grep -E 'Cap(Eff|Bnd)' /proc/self/status | cut -c17-) $(stat -f -c %T /secrets) >/alloc/out";
    await nomad.run(job({ Type: "batch" }, { Tasks: [exec(script)] }));
    const { ID } = await nomad.until("job/web/allocations", (all) =>
      all.find((one: any) => one.ClientStatus === "complete"),
    );
    expect(await nomad.get(`client/fs/cat/${ID}?path=alloc/out`)).toBe("65534 00000400 a80405fb tmpfs\n");
    await expect.poll(() => readFileSync("/proc/self/mountinfo", "utf8")).not.toContain(ID);
  });

  test("a task runs as the user of its namespace, who owns its private templates", async () => {
    const nomad = await new Cluster().start();
    await nomad.addProcessNode(false);
    const Templates = [{ DestPath: "secrets/password", EmbeddedTmpl: "made-up", Perms: "600" }];
    const Tasks = [exec("echo $(id -u) $(cat /secrets/password) >/alloc/out", {}, { Templates })];
    await nomad.run(job({ Type: "batch" }, { Tasks }));
    const { ID } = await nomad.until("job/web/allocations", (all) =>
      all.find((one: any) => one.ClientStatus === "complete"),
    );
    expect(await nomad.get(`client/fs/cat/${ID}?path=alloc/out`)).toMatch(/^2\d{9} made-up\n$/);
  });

  test("a template in secrets/ is written again after a reboot has emptied it", async () => {
    const nomad = await new Cluster().start();
    const restartAgent = await nomad.addProcessNode();
    const Templates = [{ DestPath: "secrets/password", EmbeddedTmpl: "made-up" }];
    await nomad.run(job({}, { Tasks: [task(undefined, { Templates })] }));
    const { ID } = await nomad.until("job/web/allocations", (all) =>
      all.find((one: any) => one.ClientStatus === "running"),
    );
    const secrets = join(nomad.directory, "pods/pods", ID, "allocation/t/secrets");
    await unmountMemory({ below: secrets });
    await restartAgent();
    await expect.poll(() => readFileSync(join(secrets, "password"), "utf8")).toBe("made-up");
  });
});
