import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AgentAccess, Clock, Logger, ServedFaceContext, ServedFaceSettings } from "@revoada/fabric";
import { memoryCatalog, memoryFaceContext, type MemoryCatalog } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { servedFace } from "../../src/face.ts";
import { TestAccess } from "./test-access.ts";
import { startControllers } from "./test-controllers.ts";
import { frozenObjects } from "./frozen-objects.ts";

export interface TestFaceOptions {
  readonly settings?: ServedFaceSettings;
  readonly agents?: AgentAccess;
  readonly nodes?: readonly string[];
  readonly logger?: Logger;
  readonly clock?: Clock;
  readonly audit?: ServedFaceContext["audit"];
  readonly overview?: ServedFaceContext["overview"];
  /** The catalog of another face, to serve one cluster twice. */
  readonly catalog?: MemoryCatalog;
  /** Runs the cluster's controllers too. */
  readonly hasControllers?: boolean;
}

/** The face over a catalog in memory, on a free port of the loopback, and the keys of its cluster. */
export interface TestFace extends AsyncDisposable {
  readonly url: string;
  readonly access: TestAccess;
  readonly catalog: MemoryCatalog;
  readonly context: ServedFaceContext;
}

export async function startTestFace(options: TestFaceOptions = {}): Promise<TestFace> {
  const directory = await mkdtemp(join(tmpdir(), "face-k8s-"));
  const access = await TestAccess.create();
  const { settings = {}, overview, hasControllers = false, catalog = memoryCatalog(), ...given } = options;
  const stop = new AbortController();
  const base = memoryFaceContext({
    directory,
    catalog,
    objects: frozenObjects(catalog),
    access,
    clock: systemClock(),
    random: systemRandom(),
    formats: defaultFormats(),
    ...given,
  });
  const context = { ...base, overview, signal: stop.signal };
  const started = await servedFace({ listen: "127.0.0.1:0", ...settings }).start(context);
  const controllers = hasControllers ? await startControllers(catalog, context) : undefined;
  const [endpoint] = started.endpoints;
  return {
    url: endpoint?.type === "tcp" ? endpoint.url : "",
    access,
    catalog,
    context,
    async [Symbol.asyncDispose]() {
      stop.abort();
      await controllers?.[Symbol.asyncDispose]();
      await started[Symbol.asyncDispose]();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
