/**
 * The systemd face as a plugin. Importing it loads nothing else.
 *
 * @packageDocumentation
 */
import type { FacePlugin, ServedFaceSettings } from "@revoada/fabric";

const group = "systemd.revoada.dev";

/** The settings of the systemd face. They are checked when it is served. */
export interface SystemdOptions {
  /** An absolute path for the socket `bus` and a copy of the unit files. Default: in the node's data directory. */
  readonly directory?: string;
}

/** systemd's D-Bus API and units, for the `faces` of a node. */
export function systemd(options: SystemdOptions = {}): FacePlugin {
  return facePlugin({ ...options });
}

/** Makes the plugin from an entry of the setting `faces`. */
export function facePlugin(settings: ServedFaceSettings): FacePlugin {
  return {
    name: "systemd",
    package: "@revoada/face-systemd",
    protocol: "systemd",
    source: { module: import.meta.url, settings },
    serve: async () => (await import("./face.ts")).servedFace(settings),
    triggers: [{ group }],
    controller: () => import("./controller.ts"),
    worker: () => import("./worker.ts"),
    boot: {
      pattern: /\.(?:service|timer|target|socket|path|d\/[^/]+\.conf)$/,
      load: async () => ({ podsOfFiles: (await import("./boot.ts")).podsOfUnitFiles }),
    },
    kinds: { group, load: async (context) => (await import("./command-line.ts")).faceKinds(context) },
    files: [
      {
        name: "systemd",
        pattern: /\.(?:service|timer|target|socket|path)$|[./](?:service|timer|target|socket|path)\.d\/[^/]+\.conf$/,
        directories: /[./](?:service|timer|target|socket|path)\.d$/,
        // systemd tolerates any bytes in comments.
        isLossy: true,
        load: () => import("./command-line.ts"),
      },
    ],
  };
}
