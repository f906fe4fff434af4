import type { RegistryCredential, RunContainer, RunSandbox, SandboxDns } from "@revoada/fabric";
import { nodeTarAnnotation, nodeTarPath } from "../../contract/docker-options.ts";
import type { Container } from "../../types/container.ts";
import type { Secret } from "../../types/core.ts";
import type { Pod, PodSpec } from "../../types/pod.ts";
import { isComposePod } from "./compose-pods.ts";
import { type PodSources, textOfBase64, textsOf } from "./environment.ts";

type DockerAuths = Readonly<Record<string, { auth?: string; username?: string; password?: string }>>;

function dnsOf({ dnsPolicy = "ClusterFirst", dnsConfig = {}, hostNetwork = false }: PodSpec): SandboxDns {
  const usesNode = dnsPolicy === "Default" || (dnsPolicy === "ClusterFirst" && hostNetwork);
  const { nameservers = [], searches = [], options = [] } = dnsConfig;
  return {
    base: dnsPolicy === "None" ? "none" : usesNode ? "node" : "cluster",
    servers: nameservers,
    searches,
    options: options.map(({ name = "", value }) => (value === undefined ? name : `${name}:${value}`)),
  };
}

/** The sandbox settings of a pod that runs images. */
export function sandboxOf(pod: Pod): RunSandbox {
  const { metadata, spec } = pod;
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  const ports = containers.flatMap((container) => container.ports ?? []);
  return {
    hostname: spec.hostnameOverride ?? spec.hostname ?? metadata.name.slice(0, 63).replace(/[-.]+$/, ""),
    ...(spec.subdomain === undefined || spec.hostnameOverride !== undefined ? {} : { subdomain: spec.subdomain }),
    hostnameIsFqdn: spec.setHostnameAsFQDN === true,
    hostAliases: spec.hostAliases ?? [],
    dns: { ...dnsOf(spec), ...(isComposePod(pod) && { isLikeDocker: true }) },
    processNamespace: spec.hostPID === true ? "node" : spec.shareProcessNamespace === true ? "pod" : "container",
    hostIpc: spec.hostIPC === true,
    privileged: containers.some(({ securityContext }) => securityContext?.privileged === true),
    sysctls: Object.fromEntries((spec.securityContext?.sysctls ?? []).map(({ name, value }) => [name, value])),
    hostPortAddresses: Object.fromEntries(
      ports.flatMap(({ hostIP, hostPort, protocol = "TCP" }) =>
        hostIP === undefined ? [] : [[`${hostPort}/${protocol}`, hostIP]],
      ),
    ),
  };
}

/** A missing or malformed pull secret yields nothing, as with kubelet: the image may be public. */
export function credentialsOf(secret: Secret | undefined): readonly RegistryCredential[] {
  if (secret === undefined) return [];
  try {
    const { ".dockerconfigjson": current, ".dockercfg": legacy = "{}" } = textsOf(secret);
    const { auths } = JSON.parse(current ?? `{"auths":${legacy}}`) as { auths: DockerAuths };
    return Object.entries(auths).map(([registry, { auth = "", username = "", password = "" }]) => {
      const [, user = username, word = password] = /^([^:]*):(.*)$/s.exec(textOfBase64(auth)) ?? [];
      return { registry, username: user, password: word };
    });
  } catch {
    return [];
  }
}

/** The settings of a container that runs an image. Its security context overrides the pod's. */
export function containerOf({ metadata, spec }: Pod, container: Container, { secrets }: PodSources): RunContainer {
  const { imagePullPolicy = "IfNotPresent", terminationMessagePath = "/dev/termination-log" } = container;
  return {
    pullPolicy: imagePullPolicy,
    credentials: (spec.imagePullSecrets ?? []).flatMap(({ name = "" }) => credentialsOf(secrets.get(name))),
    security: { ...spec.securityContext, ...container.securityContext },
    tty: container.tty === true,
    stdinOnce: container.stdinOnce === true,
    terminationMessagePath,
    mountPropagation: Object.fromEntries(
      (container.volumeMounts ?? []).map(({ mountPath, mountPropagation = "None" }) => [
        mountPath.replace(/(?<=.)\/$/, ""),
        mountPropagation,
      ]),
    ),
    ...(metadata.annotations?.[nodeTarAnnotation] === "true" && { tarDirectory: nodeTarPath.replace(/\/tar$/, "") }),
    unsupported: spec.hostUsers === false ? ["user namespaces (hostUsers: false)"] : [],
  };
}
