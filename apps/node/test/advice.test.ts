/** Refusals whose advice must work as it is printed. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { FabricError } from "@revoada/fabric";
import { expect, test } from "vitest";
import type { Invocation } from "../src/cli/command.ts";
import { connectDaemon, stoppedDirectoryOf } from "../src/cli/commands/common.ts";
import { SetupUnfinishedError } from "../src/errors.ts";
import { asRemoval } from "../src/setup/rejoin.ts";
import { machineSettings } from "../src/setup/settings-file.ts";
import { temporaryDirectory } from "./helpers.ts";

function invocationWith(flags: Record<string, string> = {}): Invocation {
  const io = { environment: {}, workingDirectory: temporaryDirectory() };
  return { io, value: (name: string) => flags[name] } as unknown as Invocation;
}

test("a command that rewrites a node's data takes the service's directory only if it is named, and says how", () => {
  const service = temporaryDirectory();
  expect(() => stoppedDirectoryOf(invocationWith(), service)).toThrow(
    `systemctl stop revoada, then repeat the command and add --data-dir ${service}`,
  );
  expect(stoppedDirectoryOf(invocationWith({ "data-dir": service }), service)).toBe(service);
});

test("a machine without a node is sent to one of the cluster, unless a directory was named or exists", async ({
  signal,
}) => {
  const missing = join(temporaryDirectory(), "missing");
  await expect(connectDaemon(invocationWith(), signal, missing)).rejects.toMatchObject({
    code: "NODE_UNREACHABLE",
    message: expect.stringContaining("run this command on a machine of the cluster"),
  });
  await expect(connectDaemon(invocationWith({ "data-dir": missing }), signal, missing)).rejects.toThrow(
    "no node answers",
  );
  await expect(connectDaemon(invocationWith(), signal, temporaryDirectory())).rejects.toThrow("no node answers");
});

test("a join on a removed machine advises the whole reset, and no repetition", () => {
  const stopped = new SetupUnfinishedError("revoada.service has stopped: this node was removed while it was dead");
  const message = asRemoval(stopped, "/srv/node")?.message;
  expect(message).toMatch(/Run: systemctl stop revoada && revoada reset --data-dir \/srv\/node$/);
  expect(message).not.toContain("repeat");
  expect(asRemoval(new FabricError("JOIN_REFUSED", "the token has expired"), "/srv/node")).toBeUndefined();
});

test("faces that contradict the file are shown with the file's, without secrets, and the advice ends the conflict", async () => {
  const workingDirectory = temporaryDirectory();
  const flags: Record<string, string> = { config: "revoada.yaml", face: "ui" };
  const conflictWith = async (text: string) => {
    writeFileSync(join(workingDirectory, "revoada.yaml"), text);
    const sources = { flag: (name: string) => flags[name], environment: {}, workingDirectory };
    return (await machineSettings(sources, { listen: "127.0.0.1:0", hasService: true })).conflict?.message;
  };
  expect(await conflictWith("zone: a\nfaces: [{ package: nomad, listen: 127.0.0.1:4646, token: abc }]")).toContain(
    "sets faces to [nomad?listen=127.0.0.1:4646&token=(hidden)], not [ui]. To change that, delete faces from the file",
  );
  expect(await conflictWith("zone: a")).toBeUndefined();
});
