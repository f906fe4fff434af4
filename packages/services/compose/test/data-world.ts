/** Real directories, and clusters that only store objects and files. It runs the steps of `up` that decide which data a service gets. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import type { Translation } from "@revoada/compose";
import type { ApiCall, ClusterClient, ComposeProgram } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type { KubernetesObject } from "@revoada/workload/objects";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { isWorkload } from "../src/deploy/cluster/workloads.ts";
import { localDirectoriesOf } from "../src/deploy/data/identity/local-directories.ts";
import { checkDirectory } from "../src/deploy/data/identity/own-directory.ts";
import { writeRecord } from "../src/deploy/data/identity/write-record.ts";
import { deployedServices } from "../src/deploy/data/mounted-places.ts";
import { checkLocalData, checkOwnDirectory } from "../src/deploy/deployment/identity-checks.ts";
import { nameBeforeRename } from "../src/deploy/local/marks.ts";
import { translateProject } from "../src/deploy/local/translation.ts";
import { recordName } from "../src/names.ts";
import type { Flags } from "../src/types.ts";
import { callerWith } from "./callers.ts";

/** Its volumes are in Compose's short syntax. */
export type ServiceText = { readonly volumes?: readonly string[] } & Readonly<Record<string, unknown>>;

export interface Run extends Flags {
  /** Relative to the world. Default: `app`. */
  readonly in?: string;
  readonly services?: Readonly<Record<string, ServiceText>>;
  readonly volumes?: object;
  readonly name?: string;
  readonly adopts?: boolean;
  readonly wasRolledBack?: boolean;
  readonly inactive?: readonly string[];
  readonly untouched?: readonly string[];
  readonly cluster?: Cluster;
  /** Leaves no more behind than release 0.5.0 did. */
  readonly isOld?: boolean;
}

/** The `VOLUME`s of the images. */
const declared: Readonly<Record<string, readonly string[]>> = {
  "redis:7": ["/cache"],
  "postgres:17": ["/pg/data"],
  "postgres:18": ["/pg"],
};

export class Cluster implements ClusterClient {
  readonly origin = `https://${randomUUID()}.invalid`;
  readonly namespaces = new Map<string, string>();
  readonly records = new Map<string, KubernetesObject>();
  readonly deployed = new Map<string, Translation>();
  readonly claims = new Map<string, readonly KubernetesObject[]>();
  /** By namespace, place and name. */
  readonly files = new Map<string, string>();
  /** The only namespace that the user may see. */
  scope: string | undefined;

  async call<T>(path: string, { body }: ApiCall): Promise<T> {
    const [, namespace = "", rest] = /^\/api\/v1\/namespaces\/([^/]+)(.*)/.exec(path) ?? [];
    if (this.scope !== undefined && namespace !== this.scope) throw new FabricError("KUBERNETES_FORBIDDEN", path);
    if (namespace === "") return { items: [...this.records.values()] } as T;
    if (body !== undefined) {
      const { metadata } = body as KubernetesObject;
      const uid = this.records.get(namespace)?.metadata.uid ?? randomUUID();
      this.records.set(namespace, { ...(body as KubernetesObject), metadata: { ...metadata, uid } });
    }
    const uid = this.namespaces.get(namespace);
    const found = rest === "" ? uid && { metadata: { uid } } : this.records.get(namespace);
    if (!found) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    return found as T;
  }

  open = () => Promise.reject(new Error("not expected"));
  exec = () => Promise.reject(new Error("not expected"));

  /** As `down --purge`. */
  deleteData(name: string): void {
    for (const map of [this.records, this.deployed, this.claims]) map.delete(name);
    for (const path of this.files.keys()) if (path.startsWith(`${name} `)) this.files.delete(path);
  }

  /** A new cluster with this one's backup. */
  restored(): Cluster {
    const next = new Cluster();
    for (const [name, record] of this.records) {
      next.namespaces.set(name, randomUUID());
      next.records.set(name, { ...record, metadata: { ...record.metadata, uid: randomUUID() } });
      next.claims.set(name, this.claims.get(name) ?? []);
    }
    for (const [path, text] of this.files) next.files.set(path, text);
    return next;
  }

  servicesOf(name: string) {
    const workloads = this.deployed.get(name)?.objects.filter(isWorkload) ?? [];
    return deployedServices(workloads.map((workload) => ({ workload, pods: [], oldPods: [] })));
  }
}

function projectOf(directory: string, name: string, { services = {}, volumes = {} }: Run) {
  const configWith = (pathOf: (source: string) => string) => {
    const mountOf = (text: string) => {
      const [source = "", target, mode] = text.includes(":") ? text.split(":") : ["", text];
      const isBind = /^[./]/.test(source);
      return {
        type: isBind ? "bind" : "volume",
        source: isBind ? pathOf(source) : source,
        target,
        read_only: mode === "ro",
      };
    };
    const entries = Object.entries(services).map(([key, one]) => [
      key,
      { image: "app:1", ...one, volumes: one.volumes?.map(mountOf) },
    ]);
    return { name, services: Object.fromEntries(entries), volumes };
  };
  return {
    directory,
    config: configWith((source) => resolve(directory, source)),
    outline: configWith((source) => source),
  };
}

function asOfOldRelease(
  { metadata, ...record }: KubernetesObject,
  directory: string,
  images: string,
): KubernetesObject {
  const { version, flags, places, nodes } = (record as { data?: Record<string, string> }).data ?? {};
  const annotations = { "compose.revoada.dev/directory": directory, "compose.revoada.dev/images": images };
  return {
    ...record,
    metadata: { ...metadata, annotations },
    data: { version, flags, places, nodes },
  } as KubernetesObject;
}

export class World {
  readonly caller = callerWith();
  readonly root = realpathSync(this.caller.workingDirectory);
  readonly cluster = new Cluster();
  /** Where the last `up` went. */
  #last = { cluster: this.cluster, name: "app" };

  get translation(): Translation | undefined {
    return this.#last.cluster.deployed.get(this.#last.name);
  }

  get warnings(): string {
    return this.caller.events.flatMap((event) => (event.type === "warning" ? event.text : [])).join("\n");
  }

  sh(script: string): string {
    return execFileSync("sh", ["-ec", script], { cwd: this.root, encoding: "utf8" });
  }

  async #open(run: Run) {
    const directory = join(this.root, run.in ?? "app");
    const { cluster = this.cluster } = run;
    const name = run.name ?? (await nameBeforeRename(directory)) ?? basename(directory);
    return {
      cluster,
      name,
      project: projectOf(directory, name, run),
      target: { client: cluster, name, caller: this.caller },
    };
  }

  /** The check of the other commands. */
  async check(run: Run, deletesData = false): Promise<void> {
    const { target, project } = await this.#open(run);
    await checkDirectory(target, project, { deletesData });
  }

  async up(run: Run): Promise<void> {
    this.caller.events.length = 0;
    const { cluster, name, project, target } = await this.#open(run);
    const api = apiOf(target);
    const stored = cluster.records.get(name);
    const options = { flags: run, adopts: run.adopts };
    await checkOwnDirectory(stored, project, { isNamed: run.name !== undefined }, options);
    const directories = await localDirectoriesOf(stored, project);
    const claims = cluster.claims.get(name) ?? [];
    const facts = { record: stored, claims, directories, services: cluster.servicesOf(name), defaultNode: "attic" };
    const images = Object.entries(run.services ?? {}).map(
      ([key, { image = "app:1" }]) => [key, String(image)] as const,
    );
    const imageVolumes = new Map(run.isOld ? [] : images.map(([key, image]) => [key, declared[image] ?? []]));
    const program = { variables: async () => ({}) } as unknown as ComposeProgram;
    const inputs = { flags: run, cluster: facts, inactive: run.inactive, untouched: run.untouched, imageVolumes };
    const translation = await translateProject(this.caller, program, project, inputs);
    if (!run.isOld)
      await checkLocalData(api, project, translation, { ...facts, wasRolledBack: run.wasRolledBack }, options);

    cluster.namespaces.set(name, cluster.namespaces.get(name) ?? randomUUID());
    cluster.deployed.set(name, translation);
    const wanted = translation.objects.filter(({ kind }) => kind === "PersistentVolumeClaim");
    cluster.claims.set(name, [...wanted, ...claims]);
    for (const { source, claim, subPath } of translation.imports)
      importInto(cluster, `${name} claim ${claim}/${subPath}`, source);
    const record = translation.objects.find(({ metadata }) => metadata.name === recordName) as KubernetesObject;
    const repositories = images.map(([, image]) => image.split(":")[0]).join();
    if (run.isOld) await api.apply(asOfOldRelease(record, project.directory, repositories));
    else
      await writeRecord(
        api,
        { project, stored },
        record,
        translation.imports.map(({ volume }) => volume),
      );
    this.#last = { cluster, name };
  }

  #mounts(): readonly (readonly [string, string])[] {
    const { cluster, name } = this.#last;
    return cluster
      .servicesOf(name)
      .flatMap((service) =>
        Array.from(service.places, ([target, place]) => [service.name + target, `${name} ${place}`] as const),
      );
  }

  /** Each service writes its name and the mount's path into the file `rows` of each of its volumes. */
  work(): void {
    for (const [site, place] of this.#mounts()) this.#last.cluster.files.set(`${place}/rows`, site);
  }

  /** What each service finds in these files. */
  seen(): Record<string, string> {
    const { files } = this.#last.cluster;
    return Object.fromEntries(this.#mounts().map(([site, place]) => [site, files.get(`${place}/rows`) ?? "empty"]));
  }
}

/** Only the files called `rows`, and never over data. */
function importInto({ files }: Cluster, place: string, source: string): void {
  if ([...files.keys()].some((path) => path.startsWith(`${place}/`)) || !existsSync(`${source}/`)) return;
  for (const path of readdirSync(source, { recursive: true, encoding: "utf8" }))
    if (basename(path) === "rows") files.set(`${place}/${path}`, readFileSync(join(source, path), "utf8").trim());
}
