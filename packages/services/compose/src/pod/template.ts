import {
  type Container,
  type DockerOptions,
  dockerOptionsAnnotation,
  type PodTemplateSpec,
  startAfterAnnotation,
} from "@revoada/workload/internal/objects";
import type { PodSpec } from "@revoada/workload/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import { isDomain, serviceLabelValue } from "../names.ts";
import { networkLabelsOf } from "../network/policies.ts";
import { containerPortsOf } from "../network/ports.ts";
import { labelsOf, membersOf, type Service, usesHostNetwork } from "../project.ts";
import type { Storage } from "../storage/storage.ts";
import { containerOf, dockerOptionsOf } from "./container.ts";
import { dependenciesOf } from "./lifetime.ts";
import type { PodParts } from "./pod-parts.ts";
import { resolverOf } from "./resolver.ts";
import { podSecurity } from "./security.ts";

const dockerStopSeconds = 10;

function isAnnotationKey(key: string): boolean {
  const [, prefix, name = ""] = /^(?:(.*)\/)?(.*)$/.exec(key) ?? [];
  return serviceLabelValue(name) === name && (prefix === undefined || isDomain(prefix));
}

/** Docker's labels take any value, so they become annotations too. */
function* annotationsOf({ fields, name }: Service): Generator<readonly [string, string]> {
  for (const section of ["labels", "annotations"]) {
    for (const [key, value] of fields.pairs(section)) {
      const isForProxy = /^(traefik\.|caddy)/.test(key);
      // Those give hosts and guards.
      if (isForProxy && section === "labels") continue;
      if (isForProxy) fields.warn(section, `those for a proxy have no effect: use --host ${name}=HOST`);
      else if (isAnnotationKey(key)) yield [key, value];
      else fields.warn(section, `${key} is left out: an annotation cannot have this name`);
    }
  }
}

function architectureOf({ fields }: Service): string | undefined {
  const platform = fields.text("platform");
  if (platform === undefined) return undefined;
  const [system, architecture] = platform.split("/");
  if (system !== "linux") return fields.refuse("platform", `expected linux/ARCHITECTURE, got "${platform}"`);
  return architecture?.replace("x86_64", "amd64").replace("aarch64", "arm64");
}

function runtimeOf({ fields }: Service): string | undefined {
  const runtime = fields.text("runtime") ?? "runc";
  if (runtime === "runc") return undefined;
  if (!isDomain(runtime)) return fields.refuse("runtime", `expected the name of a RuntimeClass, got "${runtime}"`);
  fields.warn("runtime", `needs the RuntimeClass ${runtime}`);
  return runtime;
}

function placementOf(members: readonly Service[], node: string | undefined): Partial<PodSpec> {
  const architecture = members.map(architectureOf).find(Boolean);
  return compact({
    nodeSelector: compact({ "kubernetes.io/hostname": node, "kubernetes.io/arch": architecture }),
    runtimeClassName: members.map(runtimeOf).find(Boolean),
  });
}

export function templateOf(context: Context, owner: Service, storage: Storage, parts: PodParts): PodTemplateSpec {
  const members = membersOf(context, owner);
  const containers: Container[] = [];
  const dockerOptions: Record<string, DockerOptions> = {};
  for (const service of members) {
    const mounts = storage.mounts.filter((mount) => mount.service === service);
    const ports = containerPortsOf(context, service);
    containers.push({ ...containerOf(context, service, mounts, parts), ...compact({ ports }) });
    dockerOptions[service.objectName] = dockerOptionsOf(context, service, storage, parts);
  }
  const dependencies = members.flatMap((service) => dependenciesOf(context, service));
  const annotations = {
    ...Object.fromEntries(members.flatMap((service) => [...annotationsOf(service)])),
    [dockerOptionsAnnotation]: JSON.stringify(dockerOptions),
    ...(dependencies.length > 0 && { [startAfterAnnotation]: JSON.stringify(dependencies) }),
  };
  const pullSecret = context.settings.get("pull-secret");
  const stopSeconds = members.map(({ fields }) => fields.seconds("stop_grace_period") ?? dockerStopSeconds);
  return {
    metadata: { labels: { ...labelsOf(context, owner), ...networkLabelsOf(context, owner) }, annotations },
    spec: {
      containers,
      os: { name: "linux" },
      // Variables such as DB_PORT=tcp://… would be taken for the app's own settings.
      enableServiceLinks: false,
      terminationGracePeriodSeconds: Math.max(...stopSeconds),
      ...podSecurity(owner, members),
      ...resolverOf(context, owner),
      ...placementOf(members, storage.nodes.get(owner)),
      ...compact({
        hostNetwork: usesHostNetwork(owner) || undefined,
        imagePullSecrets: pullSecret === undefined ? [] : [{ name: pullSecret }],
        volumes: [...parts.volumes.values()].toSorted((one, other) => (one.name < other.name ? -1 : 1)),
      }),
    },
  };
}
