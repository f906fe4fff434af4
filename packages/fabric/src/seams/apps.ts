import { type ServiceKey, serviceKey } from "./service-key.ts";

/**
 * - `up`: it answered at each of its URLs.
 * - `running`: its programs are ready, but it was not asked. `unchecked` says why.
 * - `starting`: it is new, has not worked yet, and nothing has failed.
 * - `failing`: it serves, but a part keeps crashing or cannot start, a volume is full, some requests fail, or a scheduled job keeps failing.
 * - `down`: a URL does not answer. Without one that is asked: one of its programs has no ready pod, or its published ports cannot be reached.
 * - `stopped`: its owner has stopped it, or it has finished.
 * - `unknown`: the cluster cannot tell, as without a quorum.
 */
export type AppState = "up" | "running" | "starting" | "failing" | "down" | "stopped" | "unknown";

/** The first broken link on the way from a visitor to an app's data. */
export interface AppFault {
  readonly link: "address" | "proxy" | "certificate" | "service" | "pod" | "volume" | "job";
  /** One phrase, such as `db exits with 1`. It quotes no output of a program and no page. */
  readonly message: string;
  /** The same for apps that are down for one reason: `node/NAME` for a machine that is lost or stopped, `address/IP`, or `proxy`. */
  readonly cause?: string | undefined;
}

/** A Deployment, job, unit or process of an app. */
export interface AppProgram {
  /** Such as `kubernetes` or `nomad`. */
  readonly face: string;
  readonly kind: string;
  /** Empty for a face without namespaces. */
  readonly namespace: string;
  readonly name: string;
  /** Its unfinished pods, as `namespace/name`. At most 20. */
  readonly pods: readonly string[];
}

/** One host and path of an Ingress. */
export interface AppUrl {
  readonly url: string;
  /** The name of its Ingress, in the app's namespace. */
  readonly ingress: string;
  /** Where its host must point. */
  readonly address?: string | undefined;
  /** The HTTP status of the last check. */
  readonly status?: number | undefined;
  /** The end of the certificate that the proxy served. */
  readonly certificateExpiresMs?: number | undefined;
}

/** A state lasts until the next change. */
export interface AppChange {
  readonly atMs: number;
  readonly state: AppState;
  /** The message of the fault. */
  readonly why?: string | undefined;
}

/** The last backup of an app's volumes. */
export interface AppBackup {
  /** `no-data`: it has no volume. `partial`: some of its data is in no backup. */
  readonly state: "saved" | "partial" | "never" | "no-data" | "unknown";
  /** When the backup began that has its least recently saved volume. */
  readonly atMs?: number | undefined;
  /** What is missing, or why it is not known. */
  readonly why?: string | undefined;
}

/** Whether an app would answer again, with its data, after the loss of any one machine. */
export interface AppSurvival {
  /** `doubtful`: nothing is known to keep it down, but the prediction had to assume something. */
  readonly state: "survives" | "doubtful" | "at-risk" | "unknown";
  /** The risk or the doubt, or why it is not known. */
  readonly why?: string | undefined;
}

/** A Compose project, or else a program of any face with the Ingresses and Services that lead to it. */
export interface App {
  /** A project's namespace, `NAMESPACE/NAME` for Kubernetes, and `FACE:NAME` or `FACE:NAMESPACE/NAME` for other faces. */
  readonly id: string;
  /** For people, and as unique: the id, without `default/` unless a project has that name. */
  readonly name: string;
  /** Where a user needs rights to see it. Empty for the programs of faces other than Kubernetes, which need rights in the whole cluster. */
  readonly namespace: string;
  readonly isProject: boolean;
  readonly state: AppState;
  /** When the state began. For `down` and `failing`, when the first failure was seen. */
  readonly sinceMs?: number | undefined;
  /** Of an app that is `down` or `failing`. For one that is `starting`, what it waits for. */
  readonly fault?: AppFault | undefined;
  /** Present while the fault follows a planned change that may still end well, for at most three minutes beyond the stop of a program. Such as `an update`. */
  readonly planned?: string | undefined;
  /** What could not be checked and why, one phrase each. */
  readonly unchecked: readonly string[];
  /** True if no message about it is to be sent. */
  readonly isMuted: boolean;
  /** Absent if it is muted until further notice. */
  readonly mutedUntilMs?: number | undefined;
  readonly urls: readonly AppUrl[];
  readonly programs: readonly AppProgram[];
  /** The claims of its programs, as `namespace/name`. */
  readonly claims: readonly string[];
  /** The machines of its pods. While it is down, also those that it ran on before. */
  readonly nodes: readonly string[];
  /** The changes of the last 30 days, the oldest first. Only with `details`. */
  readonly history?: readonly AppChange[] | undefined;
  /** Only with `details`. */
  readonly backup?: AppBackup | undefined;
  /** Only with `details`. */
  readonly survival?: AppSurvival | undefined;
}

/** The apps of a cluster. */
export interface AppsReport {
  /** Why no state is known, as without a quorum. `apps` then has those that this node has stored, each `unknown`. */
  readonly unknown?: string | undefined;
  /** By name. */
  readonly apps: readonly App[];
}

/** What a report is to have. */
export interface AppsQuestion {
  /** Adds history, last backup and survival. For the last, it waits up to `waitMs`. */
  readonly details?: boolean | undefined;
  /** Asks the URLs of the apps with these ids now, and waits up to `waitMs` for the results. An app whose result is late is `unknown`. */
  readonly ask?: readonly string[] | "all" | undefined;
  /** Default: 1.5 s, or 25 s with `ask`. At most a minute. */
  readonly waitMs?: number | undefined;
}

/** The cluster's apps, on any node that has no worker or observer token. */
export interface ClusterApps {
  /** Never rejects. Without `ask` it sends no request to an app, so it may be polled every few seconds. */
  report(question?: AppsQuestion): Promise<AppsReport>;
}

/** Offered by the service `apps` of `@revoada/apps`. */
export const appsKey: ServiceKey<ClusterApps> = serviceKey("revoada.apps");
