/**
 * The Nomad face as a plugin. Importing it loads nothing else.
 *
 * @packageDocumentation
 */
import type { FacePlugin, ServedFaceSettings } from "@revoada/fabric";

const group = "nomad.revoada.dev";

/** The settings of the Nomad face. They are checked when it is served. */
export interface NomadOptions {
  /** `host:port`; port 0 takes a free one. Default: `127.0.0.1:4646`. */
  readonly listen?: string;
  /** Whether requests need a token. Default: true. */
  readonly acl?: boolean;
  /** Default: true, except on loopback. */
  readonly tls?: boolean;
  /** Additional names and addresses for the serving certificate. */
  readonly names?: readonly string[];
}

/** Nomad's HTTP API and jobs, for the `faces` of a node. */
export function nomad(options: NomadOptions = {}): FacePlugin {
  return facePlugin({ ...options });
}

/** Makes the plugin from an entry of the setting `faces`. */
export function facePlugin(settings: ServedFaceSettings): FacePlugin {
  return {
    name: "nomad",
    package: "@revoada/face-nomad",
    protocol: "nomad",
    source: { module: import.meta.url, settings },
    serve: async () => (await import("./face.ts")).servedFace(settings),
    triggers: [{ group }],
    controller: () => import("./controller.ts"),
    worker: () => import("./worker.ts"),
    kinds: { group, load: async (context) => (await import("./kinds.ts")).faceKinds(context) },
    files: [
      {
        name: "hcl",
        pattern: /\.(?:hcl|nomad)$/i,
        content: /^[ \t]*(?:job\s+"?[^\n:={]+\{|kind\s*=)/m,
        certainPaths: /\.nomad(?:\.hcl)?$/i,
        load: () => import("./hcl-files.ts"),
      },
    ],
  };
}
