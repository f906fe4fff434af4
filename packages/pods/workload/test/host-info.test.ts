import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, type } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { hostInfo } from "../src/agent/host-info.ts";

test("the OS image is the distribution's name, or the kernel's without a release file", () => {
  const directory = mkdtempSync(join(tmpdir(), "host-info-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "os-release");
  expect(hostInfo(file)["osImage"]).toBe(type());
  writeFileSync(file, 'ID=debian\nPRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\n');
  expect(hostInfo(file)["osImage"]).toBe("Debian GNU/Linux 12 (bookworm)");
});
