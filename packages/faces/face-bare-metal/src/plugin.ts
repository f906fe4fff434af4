/**
 * The supervisor face as a plugin. Importing it loads nothing else.
 *
 * @packageDocumentation
 */
import type { FacePlugin, ServedFaceSettings } from "@revoada/fabric";

const group = "supervisor.revoada.dev";

/** The settings of the supervisor face. They are checked when it is served. */
export interface SupervisorOptions {
  /** The path of a `supervisord.conf`, whose programs are added at the start. */
  readonly config?: string;
  /** The path of the socket. Default, without `listen`: in the node's data directory. */
  readonly socket?: string;
  /** `host:port`. Needs `username` and `passwordFile`. */
  readonly listen?: string;
  readonly username?: string;
  readonly passwordFile?: string;
}

/** supervisord's API and programs, for the `faces` of a node. */
export function supervisor(options: SupervisorOptions = {}): FacePlugin {
  return facePlugin({ ...options });
}

/** Makes the plugin from an entry of the setting `faces`. */
export function facePlugin(settings: ServedFaceSettings): FacePlugin {
  return {
    name: "supervisor",
    package: "@revoada/face-bare-metal",
    protocol: "bare-metal-supervisor",
    source: { module: import.meta.url, settings },
    serve: async () => (await import("./face.ts")).servedFace(settings),
    triggers: [{ group }],
    controller: () => import("./controller.ts"),
    worker: () => import("./worker.ts"),
    kinds: { group, load: () => import("./command-line.ts") },
    files: [
      {
        name: "supervisor",
        pattern: /\.(?:conf|ini)$/i,
        content: /^[ \t]*\[(?:supervisord\]|include\]|(?:program|group|eventlistener|fcgi-program):)/m,
        load: () => import("./command-line.ts"),
      },
      {
        name: "procfile",
        pattern: /\/Procfile(?:\.[^/]+)?(?<!\.(?:ya?ml|json|rvd))$/i,
        certainPaths: /\/Procfile$/i,
        load: async () => (await import("./command-line.ts")).procfiles,
      },
    ],
  };
}
