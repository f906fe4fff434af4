/** Turns the setting `services` into services. Only a node's own settings decide which packages it imports, never the catalog. */
import { dirname } from "node:path";
import type { NodeService, ServiceModule } from "@revoada/fabric";
import { describeShape } from "@revoada/fabric/internal";
import { messageOf } from "@revoada/utils";
import type { ServiceSetting } from "./config/service-setting.ts";
import { ServicePackageError } from "./errors.ts";
import { importPackage, isPackageName, loadInTime, locatePackage, missingExport } from "./packages.ts";
import { StrayErrors } from "./stray-errors.ts";

/** `create` loads most of a service's code, while the node loads its own. */
const createTimeoutMs = 60_000;

/**
 * One service for each entry. Never rejects, and the services are optional: a plugin that broke in an upgrade must not keep a voter down. It fails
 * `health` instead.
 */
export async function packageServices(
  settings: readonly ServiceSetting[],
  builtIn: readonly Pick<NodeService, "name">[],
): Promise<readonly NodeService[]> {
  if (settings.length === 0) return [];
  const strayErrors = new StrayErrors();
  const services = [strayErrors.service()];
  const names = new Set([...builtIn, ...services].map(({ name }) => name));
  for (const setting of settings) {
    try {
      const service = await packageService(setting);
      if (names.has(service.name))
        throw new ServicePackageError(setting.package, `the node has a service named ${service.name} already`);
      names.add(service.name);
      const directory = dirname(locatePackage(`${setting.package}/service`) ?? setting.package);
      services.push({
        name: service.name,
        isOptional: true,
        create: () => loadInTime(() => strayErrors.create(service, directory), createTimeoutMs),
      });
    } catch (error) {
      services.push({ name: setting.package, isOptional: true, create: () => Promise.reject(error) });
    }
  }
  return services;
}

/** The service of one entry. Rejects with `SERVICE_PACKAGE_INVALID`, also if the package refuses its settings. */
export async function packageService({ package: name, ...settings }: ServiceSetting): Promise<NodeService> {
  if (!isPackageName(name)) throw new ServicePackageError(name, "it is not a package name");
  const path = locatePackage(`${name}/service`);
  if (path === undefined) throw new ServicePackageError(name, "it is not installed here, or exports no ./service");
  try {
    return await loadInTime(async () => {
      const module: Partial<ServiceModule> = await importPackage(path);
      if (typeof module.nodeService !== "function") throw new Error(missingExport("nodeService", module));
      const service = await module.nodeService(settings);
      if (typeof service?.name !== "string" || typeof service.create !== "function")
        throw new Error(`the result of \`nodeService\`: expected { name, create() }, got ${describeShape(service)}`);
      return service;
    });
  } catch (error) {
    throw new ServicePackageError(name, messageOf(error), error);
  }
}
