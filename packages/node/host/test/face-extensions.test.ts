import { type FacePlugin, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { Informer } from "@revoada/workload/controller";
import { describe, expect, test, vi } from "vitest";
import { runFaceControllers } from "../src/faces/face-controllers.ts";
import { testServices } from "./thread/services.ts";

describe("a third-party face", () => {
  const widgets: FacePlugin = {
    name: "widgets",
    triggers: [{ group: "example.dev" }],
    controller: async () => ({
      async start({ objects }) {
        const mark = async (name: string) => {
          await objects.write({ writes: [{ type: "put", ref: { kind: "Mark", name }, value: {} }] });
        };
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
