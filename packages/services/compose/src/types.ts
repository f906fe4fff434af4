import type { Node } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

/** A project, as Compose has resolved it. */
export interface ComposeProject {
  /** The parsed output of `docker compose config --format json`. */
  readonly config: unknown;
  /**
   * The parsed YAML of `docker compose config --no-path-resolution --no-env-resolution`. Only this has the `x-revoada`
   * keys of services and volumes, and tells `../data` from an absolute path.
   */
  readonly outline?: unknown;
  /** The absolute path of the project's directory. */
  readonly directory: string;
}

/** What the caller has to look up before {@link translate}. */
export interface Needs {
  readonly name: string;
  readonly namespace: string;
  /** Absolute paths, for {@link TranslateOptions.files}. */
  readonly paths: readonly string[];
  /** The variables that configs and secrets are made of. */
  readonly variables: readonly string[];
}

/** A regular file. */
export interface LocalFile {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly content: Uint8Array;
}

/** What is at a path of the caller's machine, after following links. */
export type LocalPath =
  | { readonly type: "missing" }
  | ({ readonly type: "file" } & LocalFile)
  /** All files below it, by their relative paths with `/`. */
  | { readonly type: "directory"; readonly files: ReadonlyMap<string, LocalFile> }
  /** It exists, but is beyond {@link shippingLimits}, is unreadable, or holds a special file. */
  | { readonly type: "unread"; readonly reason: string; readonly isFile?: boolean };

/** The flags of `revoada compose up`, as typed. They override `x-revoada` keys. The value `none` removes a setting. */
export interface Flags {
  /** `SERVICE[:PORT]=HOST`. */
  readonly host?: readonly string[] | undefined;
  /** `SERVICE=PATH` or `SERVICE=off`: what the checks of its hosts ask for. */
  readonly check?: readonly string[] | undefined;
  /** `[SERVICE=]USER:HASH`, with a hash as htpasswd writes it. Here and in `allow`, `none` removes the flag and consents to the loss of that guard. */
  readonly login?: readonly string[] | undefined;
  /** `[SERVICE=]NETWORK,…`: who may visit, such as `lan` or `100.64.0.0/10`. */
  readonly allow?: readonly string[] | undefined;
  /** Services that anybody may visit, whatever their labels or the project's settings say. */
  readonly public?: readonly string[] | undefined;
  /** The most that the data may take. Default: no limit. */
  readonly size?: string | undefined;
  /** The most that a failover may lose without consent. Default: nothing. */
  readonly maxLoss?: string | undefined;
  /** `true` makes it an error if the data can have no history. */
  readonly history?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly pullSecret?: string | undefined;
  readonly address?: string | undefined;
  /** `[SERVICE=]NODE`. */
  readonly node?: readonly string[] | undefined;
  /** `VOLUME:KEY=VALUE`, such as `media:nfs=nas:/media` or `./data:content=empty`. */
  readonly volume?: readonly string[] | undefined;
  /** Volumes that may change their place without their data. It is not kept. */
  readonly abandon?: readonly string[] | undefined;
  /** `OLD=NEW`: a volume or service that keeps the data and settings of an earlier one. It is not kept. */
  readonly rename?: readonly string[] | undefined;
  /** Lets new volumes start from the local files, or empty, although their data may be elsewhere. It is not kept. */
  readonly fresh?: boolean | undefined;
  /** Gives the services new anonymous volumes. It is not kept. */
  readonly renewAnonymous?: boolean | undefined;
}

/** What the local path of a bind mount is to the project. A `place` is as the record has it. */
export type LocalDirectory = { readonly realPath: string } & (
  | { readonly type: "unknown" }
  /** The project has imported a directory at this path, and this is another. */
  | { readonly type: "replaced" }
  | { readonly type: "imported"; readonly place: string }
  /** It lies in an imported directory. `isRearranged` if it may have been made or moved there since. */
  | { readonly type: "part"; readonly place: string; readonly isRearranged: boolean }
);

/** A service as it runs now. */
export interface DeployedService {
  readonly name: string;
  readonly image: string;
  /** By the path in the container: `claim NAME/SUBPATH`. */
  readonly places: ReadonlyMap<string, string>;
}

/** What the cluster knows of who may visit. */
export interface AccessFacts {
  /** The ConfigMaps `revoada-access` of all namespaces that the caller may read. */
  readonly records: readonly KubernetesObject[];
  /** The project's Ingresses and Services. */
  readonly live: readonly KubernetesObject[];
  /** They tell what `lan` stands for. Absent if the caller may not list them. */
  readonly nodes?: readonly Node[] | undefined;
  /** The name of Traefik's IngressClass. Default: `traefik`. */
  readonly ingressClass?: string | undefined;
}

/** What the cluster has now. */
export interface ClusterFacts {
  /** The ConfigMap {@link recordName} of the project's namespace, if it exists. */
  readonly record?: KubernetesObject | undefined;
  /** All PersistentVolumeClaims of that namespace. */
  readonly claims: readonly KubernetesObject[];
  /** Why no claim can get a standby volume. New claims are local then. */
  readonly whyNoPools?: string | undefined;
  /** The names of the StorageClasses. Undefined if the caller may not list them. */
  readonly classNames?: readonly string[] | undefined;
  /** The default StorageClass. New claims get one that an administrator has put in the place of `local-path`. */
  readonly defaultClass?: string | undefined;
  /** The node that absolute paths and devices mean: the caller's machine if it is a node, or the only node. */
  readonly defaultNode?: string | undefined;
  /** They tell what the record of an earlier release does not. */
  readonly services?: readonly DeployedService[] | undefined;
  /** For each of {@link Needs.paths}. Without it, a renamed directory is refused instead of followed. */
  readonly directories?: ReadonlyMap<string, LocalDirectory> | undefined;
  /** Without it, the flags `login`, `allow` and `public` of earlier runs are not known. */
  readonly access?: AccessFacts | undefined;
}

/** The inputs of {@link translate} besides the project. */
export interface TranslateOptions {
  /** An entry for each of {@link Needs.paths}. */
  readonly files?: ReadonlyMap<string, LocalPath>;
  /** The values of {@link Needs.variables}, as `docker compose config --environment` prints them. */
  readonly variables?: Readonly<Record<string, string | undefined>>;
  readonly flags?: Flags;
  /** Services that the caller leaves as they are. Volumes that only they mount are neither imported nor recorded. */
  readonly untouched?: readonly string[] | undefined;
  /** The caller only adds a container, and the services keep their mounts. So no directory of a claim may move. */
  readonly isOneOff?: boolean | undefined;
  /** The caller keeps the copies of {@link Translation.followed} up to date. Otherwise a large read-only path is imported once. */
  readonly updatesFollowed?: boolean | undefined;
  /** Volumes whose data the caller has from elsewhere, such as Docker. They are in the project's claim, and no local files are. */
  readonly provided?: readonly string[] | undefined;
  /** Services of the file that the project lacks, because their profiles are off. Their volumes have not left it. */
  readonly inactive?: readonly string[] | undefined;
  /** The `VOLUME`s of each service's image, where a pull has shown them. The record keeps them. */
  readonly imageVolumes?: ReadonlyMap<string, readonly string[]> | undefined;
  /** Absent if the objects are only printed. */
  readonly cluster?: ClusterFacts | undefined;
}

/** A warning or a refusal. */
export interface Problem {
  /** A key such as `services.web.ports`, or a flag. */
  readonly path: string;
  readonly message: string;
}

/** The object that runs a service. */
export interface TranslatedService {
  /** Its name in the Compose file. */
  readonly name: string;
  /** A Job is immutable: delete it before you apply a changed one. An entry of `jobs` has a CronJob instead, or no object. */
  readonly kind: "Deployment" | "Job";
  /** With `network_mode: service:X`, it is that of X. */
  readonly objectName: string;
  /** The name of its container. */
  readonly container: string;
  readonly image: string;
  readonly dependsOn: readonly string[];
}

/** Local data that must be in its volume before any service starts, and before the record is written. */
export interface DataImport {
  /** The volume, as flags name it: `./data`. */
  readonly volume: string;
  /** The absolute path of a local directory or file. */
  readonly source: string;
  readonly claim: string;
  readonly subPath: string;
  /** A service that mounts it. */
  readonly service: string;
  /** The writable copy of a shipped file. Every translation lists it, as a restore or failover may have lost it. */
  readonly isCopy?: boolean;
  /** The copy in use so far. Unless its SHA-256 is among `digests`, the app has changed it, and the caller must stop. */
  readonly replaces?: { readonly subPath: string; readonly digests: readonly string[] };
  /** For people: where `source` is from, unless that is the project's directory. */
  readonly origin?: string;
  /** If `source` is a tar archive: the entry that becomes the volume, or `.` for all. */
  readonly archiveEntry?: string;
}

/** A volume whose data is in a claim. */
export interface ClaimedVolume {
  /** As flags name it. `web:image` is the directory for each `VOLUME` of that service's image. */
  readonly volume: string;
  readonly kind: "named" | "anonymous" | "image" | "bind";
  readonly claim: string;
  /** Empty if the user has made the claim. */
  readonly subPath: string;
  /** A service that mounts it. */
  readonly service: string;
  /** Whether no earlier `up` has given it data. */
  readonly isNew: boolean;
  /** Whether its setting `content` is `empty`. */
  readonly startsEmpty: boolean;
  /** The name of a named volume under Docker. */
  readonly dockerName?: string;
  /** The absolute path of its setting `from`. */
  readonly from?: string;
}

/** A read-only directory or file whose copy in a claim must be brought up to date before its services start. */
export interface FollowedPath {
  readonly volume: string;
  /** Its absolute local path. */
  readonly source: string;
  readonly claim: string;
  /** What services mount. The caller owns the directory of this path. */
  readonly subPath: string;
  /** Where it would be as data. */
  readonly dataSubPath: string;
  /** Whether it is at `dataSubPath` so far. If the app has written there, the caller must stop. */
  readonly wasImported: boolean;
  /** Whether `source` has no files, so that the copy stays as it is. */
  readonly isAbsent: boolean;
  /** Relative paths that the copy needs for other mounts. Those of directories end in `/`. */
  readonly mountPoints: readonly string[];
}

/** An existing claim that is to get the class `compose`, and with it a copy, a history, and its `size` and `max-loss`. */
export interface ClaimConversion {
  readonly claim: string;
  /** The setting that does not apply until then. Absent if the claim may stay as it is. */
  readonly setting?: "max-loss" | "history" | "storage-class";
  /** What holds until then. It completes "the claim …". */
  readonly state: string;
  /** To be run on a master, once the objects are applied. A deployment asks the cluster instead. */
  readonly command: string;
}

/** A port of the Service {@link publishedName}. */
export interface PublishedPort {
  readonly service: string;
  readonly published: number;
  readonly target: number;
  readonly protocol: "TCP" | "UDP" | "SCTP";
}

/** The published ports are to see their clients' addresses. */
export interface ClientAddressPlan {
  /** True if a setting asks for it, or they have done so before. Otherwise an address that does not allow it will do. */
  readonly isPromised: boolean;
  /** Whether a claim or a setting keeps their pods on one machine through updates. */
  readonly isTied: boolean;
  /** True if a port is for mail, so that the project must not run without. */
  readonly isRequired?: boolean;
}

/** The result of {@link translate}. */
export interface Translation {
  readonly name: string;
  readonly namespace: string;
  /** In the order in which to apply them. A StorageClass is shared between projects: create it only if it is missing. */
  readonly objects: readonly KubernetesObject[];
  /** Each after those that it depends on. */
  readonly services: readonly TranslatedService[];
  readonly imports: readonly DataImport[];
  readonly volumes?: readonly ClaimedVolume[];
  readonly followed?: readonly FollowedPath[];
  readonly conversions: readonly ClaimConversion[];
  /** The new claims that no setting keeps from being local, should no machine give them a standby volume. */
  readonly mayBeLocal?: readonly string[];
  readonly ports: readonly PublishedPort[];
  readonly clientAddress?: ClientAddressPlan | undefined;
  /** The `https://` URL of each host. */
  readonly urls: readonly string[];
  /** Where the ingress controller runs. Default: `traefik`. */
  readonly ingressNamespace?: string | undefined;
  readonly warnings: readonly Problem[];
}
