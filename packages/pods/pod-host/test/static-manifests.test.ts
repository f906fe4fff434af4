import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { inspect } from "node:util";
import { silentLogger } from "@revoada/fabric";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { staticManifests } from "../src/pods/static-manifests.ts";

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "revoada-extensions-"));
  return () => rmSync(directory, { recursive: true });
});

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), content);
}

describe("static manifests", () => {
  const pod =
    "apiVersion: v1\nkind: Pod\nmetadata: {name: boot}\nspec: {containers: [{name: main, command: [date]}]}\n";

  test("are read as Windows saves them, and only again after a change", async () => {
    write("boot.YAML", Buffer.from(`\uFEFF${pod.replaceAll("\n", "\r\n")}`, "utf16le"));
    write(".hidden.yaml", pod.replace("boot", "hidden"));
    const read = staticManifests(directory);
    const pods = await read(silentLogger);
    expect(pods).toMatchObject([{ metadata: { name: "boot" } }]);
    expect(await read(silentLogger)).toBe(pods);
    rmSync(join(directory, "boot.YAML"));
    expect(await read(silentLogger)).toEqual([]);
  });

  test.for([
    ["boot.yaml", "kind: ["],
    ["only Pods can run without a quorum", pod.replace("Pod", "Deployment")],
    ["expected a list", pod.replace("[date]", "date")],
    ["cannot be a singleton", pod.replace("boot", 'boot, annotations: {revoada.dev/singleton: "true"}')],
  ] as const)("keep their pods after an invalid edit, and log %j", async ([message, text]) => {
    write("boot.yaml", pod);
    const read = staticManifests(directory);
    const pods = await read(silentLogger);
    write("boot.yaml", text);
    const error = vi.fn<() => void>();
    expect(await read({ ...silentLogger, error })).toEqual(pods);
    expect(inspect(error.mock.calls[0])).toContain(message);
  });
});
