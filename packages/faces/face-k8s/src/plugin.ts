/**
 * The Kubernetes face as a plugin. Importing it loads nothing else.
 *
 * @packageDocumentation
 */
import type { FacePlugin, ServedFaceSettings } from "@revoada/fabric";

/** The settings of the Kubernetes face. They are checked when it is served. */
export interface KubernetesOptions {
  /** `host:port`; port 0 takes a free one. Default: `127.0.0.1:6443`. */
  readonly listen?: string;
  /** Additional names and addresses for the serving certificate. */
  readonly names?: readonly string[];
  /** The range of cluster IPs. Default: `10.96.0.0/16`. */
  readonly serviceRange?: string;
  /** The path of the audit log, which is off by default. */
  readonly auditLog?: string;
  /** The most reads in flight. */
  readonly maxReads?: number;
  /** The most writes in flight. */
  readonly maxWrites?: number;
  /** The https URL of an OpenID provider whose ID tokens log users in. Needs `oidcClientId`. */
  readonly oidcIssuerUrl?: string;
  /** The audience that ID tokens must have. */
  readonly oidcClientId?: string;
  /** The claim that names the user. Default: `sub`. */
  readonly oidcUsernameClaim?: string;
  /** Put before each user name; `-` for nothing. Default: the issuer and `#`, but nothing for the claim `email`. */
  readonly oidcUsernamePrefix?: string;
  /** The claim that lists the user's groups. */
  readonly oidcGroupsClaim?: string;
  /** Put before each group. */
  readonly oidcGroupsPrefix?: string;
  /** Claims that a token must have, with their values. */
  readonly oidcRequiredClaims?: Readonly<Record<string, string>>;
  /** The accepted signing algorithms. Default: `RS256`. */
  readonly oidcSigningAlgs?: readonly string[];
  /** A PEM file with the authorities of the provider's certificate. Default: those that Node trusts. */
  readonly oidcCaFile?: string;
}

/** The Kubernetes API, for the `faces` of a node. */
export function kubernetes(options: KubernetesOptions = {}): FacePlugin {
  return facePlugin({ ...options });
}

/** Makes the plugin from an entry of the setting `faces`. */
export function facePlugin(settings: ServedFaceSettings): FacePlugin {
  return {
    name: "kubernetes",
    package: "@revoada/face-k8s",
    protocol: "kubernetes",
    source: { module: import.meta.url, settings },
    serve: async () => (await import("./face.ts")).servedFace(settings),
    triggers: [
      { group: "admissionregistration.k8s.io" },
      { group: "autoscaling" },
      { group: "", kind: "ResourceQuota" },
    ],
    controller: () => import("./controller.ts"),
    admission: () => import("./admission/write-reviewer.ts"),
    kinds: { load: async (context) => (await import("./command-line.ts")).faceKinds(context) },
  };
}
