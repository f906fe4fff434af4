import { join } from "node:path";
import type { ResourceSelector } from "@revoada/fabric";
import type { FaceWorkerModule } from "@revoada/workload";
import type { NodeAgentOptions } from "@revoada/workload/agent";
import type { NodeConfig } from "../../../../apps/node/src/config/config.ts";
import { FacePackageError } from "../errors.ts";
import { importFaceModule, loadFace, type FaceSetting } from "../../../../apps/node/src/faces/load.ts";
import { staticManifests } from "./static-manifests.ts";

/** A face package that may export a controller and a pod worker. */
export interface FaceExtension {
  readonly name: string;
  readonly package: string;
  /** The controller starts once an object matches one of these. */
  readonly triggers: readonly ResourceSelector[];
}

/** Available on every node, and imported only when they have work. */
const builtIn: readonly FaceExtension[] = [
  {
    name: "kubernetes",
    package: "@revoada/face-k8s",
    triggers: [{ group: "autoscaling" }, { group: "", kind: "ResourceQuota" }],
  },
  { name: "nomad", package: "@revoada/face-nomad", triggers: [{ group: "nomad.revoada.dev" }] },
  { name: "systemd", package: "@revoada/face-systemd", triggers: [{ group: "systemd.revoada.dev" }] },
  { name: "supervisor", package: "@revoada/face-bare-metal", triggers: [{ group: "supervisor.revoada.dev" }] },
];

/** The built-in faces and those in the node's settings. The catalog never decides which packages a node may import. */
export async function faceExtensions(settings: readonly FaceSetting[]): Promise<readonly FaceExtension[]> {
  const extensions = [...builtIn];
  for (const setting of settings) {
    if (extensions.some((known) => known.package === setting.package)) continue;
    // The face host reports packages that fail to load.
    const face = await loadFace(setting).catch(() => undefined);
    if (face === undefined) continue;
    const { name, group } = face.manifest;
    extensions.push({ name, package: setting.package, triggers: group === undefined ? [] : [{ group }] });
  }
  return extensions;
}

/** The agent options for face workers and static pods. `directory` is the node's data directory. */
export function agentExtensions(node: {
  readonly faces?: NodeConfig["faces"];
  readonly processes: NodeConfig["processes"];
  readonly directory: string;
}): Pick<NodeAgentOptions, "loadWorker" | "staticPods" | "runsAsNodeUser"> {
  return {
    runsAsNodeUser: node.processes === "own-user",
    staticPods: staticManifests(join(node.directory, "manifests")),
    async loadWorker(face) {
      const extension = (await faceExtensions(node.faces ?? [])).find(({ name }) => name === face);
      if (extension === undefined) throw new FacePackageError(face, "this node's `faces` setting does not list it");
      return importFaceModule<FaceWorkerModule>(`${extension.package}/worker`, "podWorker");
    },
  };
}
