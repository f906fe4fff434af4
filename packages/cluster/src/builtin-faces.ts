import type { FabricFace, FacePlugin, FacePluginModule, ServedFaceSettings } from "@revoada/fabric";
import { PackageMissingError } from "@revoada/fabric/internal";
import { UnknownFaceError } from "@revoada/formation/internal";

const anyPort = { listen: "127.0.0.1:0" };

/** The package of each declared protocol, and the settings with which several nodes can serve it on one machine. */
const builtins = new Map<string, { readonly name: string; readonly local: ServedFaceSettings }>([
  ["kubernetes", { name: "@revoada/face-k8s", local: anyPort }],
  ["nomad", { name: "@revoada/face-nomad", local: anyPort }],
  ["systemd", { name: "@revoada/face-systemd", local: {} }],
  ["bare-metal-supervisor", { name: "@revoada/face-bare-metal", local: {} }],
]);

/** Loads the plugin of a declared face; the native face needs none. Rejects with `NODE_PACKAGE_MISSING` or `FACE_UNKNOWN_PROTOCOL`. */
export async function declaredFace({ name, kind }: FabricFace, isLocal = false): Promise<FacePlugin | undefined> {
  if (kind.protocol === "pure-raft") return undefined;
  const builtin = builtins.get(kind.protocol);
  if (builtin === undefined) throw new UnknownFaceError(kind.protocol, ["pure-raft", ...builtins.keys()]);
  let url: string;
  try {
    url = import.meta.resolve(`${builtin.name}/plugin`);
  } catch {
    throw new PackageMissingError(builtin.name, `the face ${name}`);
  }
  return ((await import(url)) as FacePluginModule).facePlugin(isLocal ? builtin.local : {});
}
