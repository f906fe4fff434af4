/** The package runs `service upgrade --check` before it switches releases, because any restart afterwards runs the new one. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { CommandSpec } from "../src/cli/command.ts";
import { refuseOldReleasesOf, serviceUpgradeCommand } from "../src/cli/commands/service.ts";
import { runCli } from "../src/cli/run.ts";
import { captureIo } from "./helpers.ts";

const folder = mkdtempSync(join(tmpdir(), "revoada-check-"));
const config = join(folder, "revoada.yaml");
afterAll(() => rmSync(folder, { recursive: true }));

/** The command, without its look at this machine's unit. */
const command: CommandSpec = { ...serviceUpgradeCommand, run: (invocation) => refuseOldReleasesOf(invocation, config) };

async function check(): Promise<{ readonly code: number; readonly errors: string }> {
  const io = captureIo();
  return { code: await runCli(["service", "upgrade", "--check"], [command], io), errors: io.err() };
}

test("the check refuses a settings file that is not UTF-8, and names the line", async () => {
  const text = `dataDir: ${folder}/data\n# für später\n`;
  writeFileSync(config, text, "latin1");
  expect(await check()).toEqual({ code: 2, errors: expect.stringContaining("revoada.yaml:2: it is not UTF-8") });
  writeFileSync(config, text);
  expect(await check()).toEqual({ code: 0, errors: "" });
});

test("the check lets a machine without its settings file install the package", async () => {
  rmSync(config, { force: true });
  expect(await check()).toEqual({ code: 0, errors: "" });
});
