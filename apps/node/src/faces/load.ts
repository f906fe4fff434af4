import { pathToFileURL } from "node:url";
import { isFabricError, type ServedFace, type ServedFacePackage } from "@revoada/fabric";
import { FacePackageError } from "../../../../packages/host/src/errors.ts";
import { ownScope, withFastResolution } from "../module-resolution.ts";
import { importPackage, isPackageName, locatePackage } from "../packages.ts";

/** One entry of the setting `faces`: a package and the settings of its face. */
export interface FaceSetting {
  readonly package: string;
  /** `false` loads only the package's controller and pod worker. */
  readonly serve?: unknown;
  readonly [name: string]: unknown;
}

/** Creates the face of a package. Rejects with `FACE_PACKAGE_INVALID`, or with the package's error for invalid settings. */
export async function loadFace({ package: name, serve: _serve, ...settings }: FaceSetting): Promise<ServedFace> {
  if (!isPackageName(name)) throw new FacePackageError(name, "it is not a package name");
  const loaded = await importFaceModule<ServedFacePackage>(name, "servedFace");
  try {
    return loaded.servedFace(settings);
  } catch (error) {
    throw isFabricError(error) ? error : packageError(name, error);
  }
}

/**
 * Imports the built-in faces among the settings. An import can block the event loop for longer than an election timeout, so a node does this before it
 * starts consensus. Other packages are left for later, because their import may never finish.
 */
export async function preloadFaces(settings: readonly FaceSetting[]): Promise<void> {
  for (const { package: name } of settings) {
    if (!name.startsWith(ownScope) || !isPackageName(name)) continue;
    // The face host reports packages that fail to load.
    await importFaceModule<ServedFacePackage>(name, "servedFace").catch(() => undefined);
  }
}

/** Imports a module of a face package and checks that it exports the function `required`. Rejects with `FACE_PACKAGE_INVALID`. */
export async function importFaceModule<Module>(specifier: string, required: keyof Module & string): Promise<Module> {
  const path = locatePackage(specifier);
  if (path === undefined) throw new FacePackageError(specifier, "it is not installed here");
  const loading = specifier.startsWith(ownScope)
    ? withFastResolution(pathToFileURL(path).href, () => importPackage(path))
    : importPackage(path);
  const loaded = await loading.catch((error: unknown) => {
    throw packageError(specifier, error);
  });
  if (typeof loaded[required] === "function") return loaded as Module;
  throw new FacePackageError(specifier, `it exports no function \`${required}\``);
}

function packageError(name: string, cause: unknown): FacePackageError {
  return new FacePackageError(name, cause instanceof Error ? cause.message : String(cause), cause);
}
