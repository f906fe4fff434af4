import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { runCli } from "../src/cli/run.ts";
import { renderUnit } from "../src/service/unit.ts";
import { captureIo, temporaryDirectory } from "./helpers.ts";

const options = {
  command: ["/usr/bin/node", "/opt/it's here/main.js"],
  config: "/etc/100%.yaml",
  dataDirectory: "/var/lib/revoada",
  isRoot: false,
};

test("a unit that does not run as root gets its user and directory from systemd", () => {
  const lines = renderUnit(options).split("\n");
  expect(lines).toContain('ExecStart=/usr/bin/node "/opt/it\'s here/main.js" up --config /etc/100%%.yaml');
  expect(lines).toContain("DynamicUser=yes");
  expect(lines).toContain("StateDirectory=revoada");
});

test("a unit leaves the programs of pods running when it restarts", () => {
  const lines = renderUnit({ ...options, isRoot: true }).split("\n");
  expect(lines).toEqual(expect.arrayContaining(["KillMode=process", "Delegate=yes"]));
  expect(lines).not.toContain("DynamicUser=yes");
});

test("settings that are wrong install nothing", async () => {
  const root = temporaryDirectory();
  mkdirSync(join(root, "etc"));
  writeFileSync(join(root, "etc", "revoada.yaml"), "listen: nowhere\n");
  const io = captureIo();
  expect(await runCli(["service", "install", "--root", root], commands, io)).toBe(2);
  expect(io.err()).toContain("revoada.yaml:1");
  expect(existsSync(join(root, "etc", "systemd"))).toBe(false);
});

test("a purge deletes the data that systemd keeps for a dynamic user", async () => {
  const root = temporaryDirectory();
  for (const path of ["etc/systemd/system", "var/lib/private/revoada/store"])
    mkdirSync(join(root, path), { recursive: true });
  symlinkSync("private/revoada", join(root, "var/lib/revoada"));
  writeFileSync(join(root, "etc/revoada.yaml"), "dataDir: /var/lib/revoada\n");
  writeFileSync(join(root, "etc/systemd/system/revoada.service"), "");
  writeFileSync(join(root, "systemctl"), "#!/bin/sh\n", { mode: 0o755 });
  vi.stubEnv("PATH", root);
  onTestFinished(() => void vi.unstubAllEnvs());
  const line = ["service", "remove", "--purge", "--root", root];
  const io = captureIo();
  expect([await runCli(line, commands, io), io.err()]).toEqual([1, expect.stringMatching(/volumes[^]*--yes/)]);
  expect(await runCli([...line, "--yes"], commands, captureIo())).toBe(0);
  expect(readdirSync(join(root, "var/lib"), { recursive: true })).toEqual(["private"]);
});

test("a removal without a unit says so, and not that the settings are missing", async () => {
  const io = captureIo();
  expect(await runCli(["service", "remove", "--purge", "--root", temporaryDirectory()], commands, io)).toBe(1);
  expect(io.err()).toMatch(/there is no \S+revoada\.service\. .*revoada reset/);
});

test("the service comes and goes with a rule for needrestart, and an edited rule stays", async () => {
  const root = temporaryDirectory();
  const rule = join(root, "etc/needrestart/conf.d/revoada.conf");
  mkdirSync(join(root, "etc"));
  writeFileSync(join(root, "etc/revoada.yaml"), 'dataDir: /var/lib/revoada\nprocesses: "on"\n');
  writeFileSync(join(root, "systemctl"), "#!/bin/sh\n", { mode: 0o755 });
  vi.stubEnv("PATH", root);
  onTestFinished(() => void vi.unstubAllEnvs());
  const service = (verb: string) => runCli(["service", verb, "--root", root], commands, captureIo());
  expect(await service("install")).toBe(0);
  expect(readFileSync(rule, "utf8")).toContain(String.raw`$nrconf{override_rc}{qr(^revoada\.service$)} = 0;`);
  writeFileSync(rule, "# edited\n");
  expect(await service("install")).toBe(0);
  expect(readFileSync(rule, "utf8")).toBe("# edited\n");
  expect(await service("remove")).toBe(0);
  expect(existsSync(rule)).toBe(false);
});

test("a path cannot add a line or a specifier to the unit, and only a command doubles its $", () => {
  expect(() => renderUnit({ ...options, config: "/etc/a\nUser=root" })).toThrow("has a line break");
  const lines = renderUnit({ ...options, dataDirectory: "/var/lib/%h$a" }).split("\n");
  expect(lines).toEqual(expect.arrayContaining(["RequiresMountsFor=/var/lib/%%h$a", "StateDirectory=%%h$a"]));
  expect(lines.find((line) => line.startsWith("ExecReload="))).toMatch(/ --data-dir \/var\/lib\/%%h\$\$a$/);
});
