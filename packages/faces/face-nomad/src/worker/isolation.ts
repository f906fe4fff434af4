import type { RunContainer, RunIsolation } from "@revoada/fabric";
import { capabilityName, harmlessCapability } from "@revoada/workload/internal/controller";
import { capabilitiesOf } from "../job/capabilities.ts";
import type { DriverConfig } from "../job/driver-config.ts";

/** Nomad pulls an image whose tag is `latest` or missing at every start. */
function hasMovingTag(image: string): boolean {
  return !image.includes("@") && (/:([^/:]*)$/.exec(image)?.[1] ?? "latest") === "latest";
}

/** The settings of a `docker` task, with the defaults of Nomad and Docker. */
export function containerSettings(config: DriverConfig, expand: (text: string) => string): RunContainer {
  const image = expand(config.image);
  const host = /^([^/]*[.:][^/]*|localhost)\//.exec(image)?.[1] ?? "docker.io";
  return {
    pullPolicy: config.force_pull || hasMovingTag(image) ? "Always" : "IfNotPresent",
    credentials: config.auth.map(({ username, password, server_address }) => ({
      registry: expand(server_address) || host,
      username: expand(username),
      password: expand(password),
    })),
    tty: config.tty,
    security: {
      readOnlyRootFilesystem: config.readonly_rootfs,
      seccompProfile: { type: "RuntimeDefault" },
      capabilities: { drop: ["ALL"], add: capabilitiesOf(config) },
    },
  };
}

/**
 * The isolation of an `exec` task. Nomad hands all its capabilities to a task that is not root, which without a chroot
 * would open every file of the node. So the task has only those that it adds by name, and may bind low ports.
 */
export function execIsolation(config: DriverConfig, isRoot: boolean): RunIsolation {
  // Nomad does not restrict root.
  if (isRoot && config.cap_drop.length === 0) return {};
  const bounding = capabilitiesOf(config);
  const wanted = new Set([harmlessCapability, ...config.cap_add.map(capabilityName)]);
  return { boundingCapabilities: bounding, ambientCapabilities: bounding.filter((name) => wanted.has(name)) };
}
