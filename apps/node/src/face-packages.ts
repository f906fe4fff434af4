/** Turns the setting `faces` into plugins. Only a node's own settings decide which packages it imports, never the catalog. */
import {
  type FaceControllerModule,
  type FacePlugin,
  type FacePluginModule,
  isFabricError,
  type ServedFacePackage,
  type ServedFaceSettings,
} from "@revoada/fabric";
import { describeShape, FacePackageError } from "@revoada/fabric/internal";
import type { FaceWorkerModule } from "@revoada/workload/internal/controller";
import { builtinFaces } from "./builtins.ts";
import type { FaceSetting } from "./config/face-setting.ts";
import { withFastResolution } from "./tuning/module-resolution.ts";
import { importPackage, isPackageName, loadInTime, locatePackage, missingExport } from "./packages.ts";

const pluginParts = ["serve", "controller", "worker", "admission", "boot", "files", "kinds"] as const;

/**
 * One plugin for each entry, then the other built-in faces, which are not served and have no `package`.
 * Never rejects: a package that cannot be loaded gets a plugin whose `serve` tries again.
 */
export async function facePlugins(settings: readonly FaceSetting[]): Promise<readonly FacePlugin[]> {
  const firstEntry = (name: string): number => settings.findIndex((setting) => setting.package === name);
  const configured = settings.map((setting, index) => {
    const load = async (): Promise<FacePlugin> => ({
      ...(await facePlugin(setting)),
      ...(setting.serve === false || setting.serve === "false" ? { serve: undefined } : {}),
      // A face that is served twice still has one controller and one set of static pods.
      ...(firstEntry(setting.package) < index ? { triggers: undefined, controller: undefined, boot: undefined } : {}),
    });
    return load().catch(() => latePlugin(setting.package, load));
  });
  const others = builtinFaces
    .flatMap((builtin) => builtin.package ?? [])
    .filter((name) => firstEntry(name) < 0)
    .map(async (name) => ({ ...(await facePlugin({ package: name })), package: undefined, serve: undefined }));
  return Promise.all([...configured, ...others]);
}

/** The plugin of one entry, whatever its `serve` says. Rejects with `FACE_PACKAGE_INVALID`, or with the package's error for invalid settings. */
export async function facePlugin(setting: FaceSetting): Promise<FacePlugin> {
  const { package: name, serve: _serve, ...settings } = setting;
  if (!isPackageName(name)) throw new FacePackageError(name, "it is not a package name");
  const builtin = builtinFaces.find((face) => face.package === name)?.source?.module;
  const plugin =
    builtin === undefined
      ? ((await exportedPlugin(name, process.cwd(), settings)) ?? (await guarded(name, () => adapted(name, settings))))
      : await builtinPlugin(builtin, settings);
  return { ...plugin, package: name, source: { module: import.meta.url, settings: setting } };
}

/** The plugin of a package's `./plugin` export, resolved from `directory`; undefined if there is none. Rejects as {@link facePlugin} does. */
export function exportedPlugin(
  name: string,
  directory: string,
  settings: ServedFaceSettings = {},
): Promise<FacePlugin | undefined> {
  return guarded(name, async () => {
    const path = isPackageName(name) ? locatePackage(`${name}/plugin`, directory) : undefined;
    const module: Partial<FacePluginModule> = path === undefined ? {} : await importPackage(path);
    if (typeof module.facePlugin !== "function") return undefined;
    const plugin = await module.facePlugin(settings);
    const hasParts = pluginParts.some((part) => plugin?.[part] !== undefined);
    // With `start` and no part, it is a served face in the place of its plugin.
    if (typeof plugin?.name === "string" && (hasParts || !("start" in plugin))) return plugin;
    throw new FacePackageError(
      name,
      `the result of \`facePlugin\`: expected { name, serve() }, got ${describeShape(plugin)}`,
    );
  });
}

async function builtinPlugin(url: string, settings: ServedFaceSettings): Promise<FacePlugin> {
  const plugin = await ((await import(url)) as FacePluginModule).facePlugin(settings);
  const fast = <Part>(load?: () => Promise<Part>): typeof load => load && (() => withFastResolution(url, load));
  return {
    ...plugin,
    serve: fast(plugin.serve),
    controller: fast(plugin.controller),
    worker: fast(plugin.worker),
    admission: fast(plugin.admission),
  };
}

/** Adapts a package that exports `servedFace`, and perhaps `./controller` and `./worker`. */
async function adapted(name: string, settings: ServedFaceSettings): Promise<FacePlugin> {
  const module = await importModule<ServedFacePackage>(name, "servedFace").catch(async (error: unknown) => {
    const path = locatePackage(`${name}/plugin`);
    if (path === undefined || (error as Error).cause !== undefined) throw error;
    // Its author meant `./plugin`, and would not understand an error about the main export.
    throw new FacePackageError(`${name}/plugin`, missingExport("facePlugin", await importPackage(path)));
  });
  const face = module.servedFace(settings);
  if (typeof face?.manifest?.name !== "string")
    throw new FacePackageError(
      name,
      `the result of \`servedFace\`: expected { manifest: { name, api }, start(context) }, got ${describeShape(face)}`,
    );
  const { group } = face.manifest;
  return {
    name: face.manifest.name,
    serve: () => Promise.resolve(face),
    triggers: group === undefined ? [] : [{ group }],
    controller: () => importModule<FaceControllerModule>(`${name}/controller`, "start"),
    worker: () => importModule<FaceWorkerModule>(`${name}/worker`, "podWorker"),
  };
}

/** Stands for a package that failed to load. The host reports why `serve` rejects and retries it; once the package loads, this becomes its plugin. */
function latePlugin(name: string, load: () => Promise<FacePlugin>): FacePlugin {
  const late: FacePlugin = {
    name,
    package: name,
    async serve() {
      const plugin = await load();
      Object.assign(late, { serve: undefined }, plugin);
      const nothing = { endpoints: [], [Symbol.asyncDispose]: () => Promise.resolve() };
      return (
        plugin.serve?.() ?? { manifest: { name: plugin.name, api: "no API" }, start: () => Promise.resolve(nothing) }
      );
    },
  };
  return late;
}

/** Runs code of a package, and names the package in its errors. */
async function guarded<Result>(name: string, run: () => Promise<Result>): Promise<Result> {
  try {
    return await loadInTime(run);
  } catch (error) {
    if (isFabricError(error)) throw error;
    throw new FacePackageError(name, error instanceof Error ? error.message : String(error), error);
  }
}

/** Imports a module of a package and checks that it exports the function `required`. */
async function importModule<Module>(specifier: string, required: keyof Module & string): Promise<Module> {
  const path = locatePackage(specifier);
  if (path === undefined) throw new FacePackageError(specifier, "it is not installed here, or exports no face");
  const loaded = await guarded(specifier, () => importPackage(path));
  if (typeof loaded[required] === "function") return loaded as Module;
  throw new FacePackageError(specifier, missingExport(required, loaded));
}
