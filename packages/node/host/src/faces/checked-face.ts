/** Checks what a face gives the node, since a plugin in plain JavaScript has no compiler to do that. */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Server } from "node:net";
import type {
  FaceControllerModule,
  FaceEndpoint,
  FacePlugin,
  ServedFace,
  ServedFaceContext,
  StartedFace,
} from "@revoada/fabric";
import { describeShape, FacePackageError } from "@revoada/fabric/internal";

const listenChannel = "tracing:net.server.listen:asyncStart";
const startedShape = "{ endpoints, [Symbol.asyncDispose] }";

function mismatch(plugin: FacePlugin, what: string, expected: string, value: unknown): FacePackageError {
  return new FacePackageError(
    plugin.package ?? plugin.name,
    `${what}: expected ${expected}, got ${describeShape(value)}`,
  );
}

/** Loads a plugin's face, whose `start` is checked too. Rejects with `FACE_PACKAGE_INVALID`. */
export async function loadFace(plugin: FacePlugin): Promise<ServedFace> {
  if (typeof plugin.serve !== "function") throw mismatch(plugin, "`serve`", "a function", plugin.serve);
  const face = await plugin.serve();
  if (typeof face?.start !== "function" || face.manifest === undefined)
    throw mismatch(plugin, "the result of `serve`", "{ manifest: { name, api }, start(context) }", face);
  const name: unknown = face.manifest?.name;
  if (typeof name !== "string" || !/^[a-z0-9.-]{1,63}$/.test(name))
    throw mismatch(plugin, "`manifest.name`", "1 to 63 of a-z, 0-9, . and -", name);
  return {
    manifest: face.manifest,
    start: (context) => closingServersOnFailure(async () => checkStarted(plugin, await face.start(context), context)),
  };
}

/** Loads a plugin's controller, if it has one. Rejects with `FACE_PACKAGE_INVALID`. */
export async function loadController(plugin: FacePlugin): Promise<FaceControllerModule | undefined> {
  const controller = await plugin.controller?.();
  if (plugin.controller === undefined || typeof controller?.start === "function") return controller;
  throw mismatch(plugin, "the result of `controller`", "{ start(context) }", controller);
}

function isEndpoint(endpoint: FaceEndpoint | undefined): boolean {
  if (endpoint?.type === "tcp") return typeof endpoint.url === "string";
  return typeof endpoint?.path === "string";
}

function checkStarted(plugin: FacePlugin, started: StartedFace, { logger }: ServedFaceContext): StartedFace {
  const what = "the result of `start`";
  if (!Array.isArray(started?.endpoints)) throw mismatch(plugin, what, startedShape, started);
  const endpoints: readonly FaceEndpoint[] = started.endpoints;
  for (const endpoint of endpoints)
    if (!isEndpoint(endpoint))
      throw mismatch(plugin, "an endpoint", '{ type: "tcp", url } or { type: "unix", path }', endpoint);
  if (typeof started[Symbol.asyncDispose] === "function") return started;
  // It can serve all the same.
  logger.warn("a face cannot be stopped", { expected: startedShape, got: describeShape(started) });
  return { endpoints, [Symbol.asyncDispose]: () => Promise.resolve() };
}

/** A server that a failed start has left open would fail every later start with `EADDRINUSE`. */
async function closingServersOnFailure(start: () => Promise<StartedFace>): Promise<StartedFace> {
  const servers = new Set<Server>();
  // Other faces start in this thread meanwhile.
  const isOwn = new AsyncLocalStorage<true>();
  const onListen = (message: unknown): void => {
    if (isOwn.getStore() === true) servers.add((message as { readonly server: Server }).server);
  };
  subscribe(listenChannel, onListen);
  try {
    return await isOwn.run(true, start);
  } catch (error) {
    for (const server of servers) server.close();
    throw error;
  } finally {
    unsubscribe(listenChannel, onListen);
    isOwn.disable();
  }
}
