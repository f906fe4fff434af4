import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { silentLogger, type FacePlugin } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats, storedObjectCodec } from "@revoada/format";
import { Informer } from "@revoada/workload/controller";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { runFaceControllers } from "../src/faces/face-controllers.ts";
import { staticManifests } from "../../pod-host/src/pods/static-manifests.ts";
import { testServices } from "./thread/services.ts";

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "revoada-extensions-"));
  return () => rmSync(directory, { recursive: true });
});

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), content);
}

describe("a third-party face", () => {
  const widgets: FacePlugin = {
    name: "widgets",
    triggers: [{ group: "example.dev" }],
    controller: async () => ({
      async start({ objects }) {
        const mark = async (name: string) =>
          void (await objects.write({ writes: [{ type: "put", ref: { kind: "Mark", name }, value: {} }] }));
        await mark("started");
        return { [Symbol.asyncDispose]: () => mark("stopped") };
      },
    }),
  };

  test("has its controller run from its first object until the duty ends", async () => {
    const stop = new AbortController();
    const clock = virtualClock();
    const info = vi.fn<() => void>();
    const logger = { ...silentLogger, child: () => ({ ...silentLogger, info }) };
    const services = testServices({ clock, logger, signal: stop.signal });
    const context = { ...services, objects: objectCatalog(services.catalog, storedObjectCodec(defaultFormats())) };
    const running = runFaceControllers([widgets], services.tasks, services);
    await clock.advanceAsync(1_000);
    expect(info).not.toHaveBeenCalled();
    const ref = { group: "example.dev", kind: "Widget", name: "first" };
    const { revision } = await context.objects.write({ writes: [{ type: "put", ref, value: {} }] });
    await new Informer(context, []).synced(revision + 1);
    stop.abort();
    await running;
    const { items } = await context.objects.list({ kind: "Mark" });
    expect(items.map((item) => item.ref.name)).toEqual(["started", "stopped"]);
    expect(info).toHaveBeenCalledOnce();
  });
});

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
    expect(JSON.stringify(error.mock.calls)).toContain(message);
  });
});
