import { createHash } from "node:crypto";

/** On every object of a project, and on its pods. The value is the namespace. */
export const projectLabel: string = "compose.revoada.dev/project";
/** On the objects and pods of one service. The value is {@link serviceLabelValue} of its name. */
export const serviceLabel: string = "compose.revoada.dev/service";
/** On a workload: a JSON list of its service's profiles. */
export const profilesAnnotation: string = "compose.revoada.dev/profiles";
/** On a workload: a JSON list of the workloads with which `restart` restarts it. */
export const followsAnnotation: string = "compose.revoada.dev/follows";
/** The ConfigMap that keeps a project's flags and the places of its data. It must last as long as the claims. */
export const recordName: string = "revoada-compose";
/** The ConfigMap that has the digests of the last pull. It outlasts `down`. */
export const pulledName: string = "revoada-compose-pulled";
/** The LoadBalancer Service that has all published ports. */
export const publishedName: string = "revoada-published";

export function digest(value: unknown, length = 10): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, length);
}

/** Whether a Service can have this name (RFC 1035). */
function isLabel(name: string): boolean {
  return name.length <= 63 && /^[a-z]([-a-z\d]*[a-z\d])?$/.test(name);
}

export function isDomain(name: string): boolean {
  const isPart = (part: string): boolean => part.length <= 63 && /^[a-z\d]([-a-z\d]*[a-z\d])?$/.test(part);
  return name.length <= 253 && name.split(".").every(isPart);
}

/** A name that any object can have. One that had to change ends in a digest, so `my_db` and `my-db` stay apart. */
export function objectName(name: string, maxLength = 45): string {
  if (isLabel(name) && name.length <= maxLength) return name;
  const plain = name
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, "-")
    .replace(/^[^a-z]+/, "");
  return `${plain.slice(0, maxLength - 7).replace(/-$/, "") || "x"}-${digest(name, 6)}`;
}

/** The Secret of a host's automatic certificate, in any project. */
export function certificateName(host: string): string {
  return objectName(`tls-${host}`, 63);
}

/** The namespace of the project with this name. */
export function namespaceOf(project: string): string {
  return isDomain(project) && !project.includes(".") ? project : objectName(project, 63);
}

/** The service's own name, unless a label cannot hold it. */
export function serviceLabelValue(service: string): string {
  return service.length <= 63 && /^[a-z\d]([-\w.]*[a-z\d])?$/i.test(service) ? service : objectName(service);
}

/** The name of a service's workload, Service and container. The prefix `revoada-` is left to the other Services. */
export function serviceObjectName(service: string): string {
  return objectName(service.startsWith("revoada-") ? `_${service}` : service);
}

/** An image's name without its tag and digest. */
export function repositoryOf(image = ""): string {
  return image.replace(/[:@][^/]*$/, "");
}

/** On a pull secret. It outlasts `down`, because the next `up` may come from a machine without the login. */
export const loginLabel = "compose.revoada.dev/login";

const loginPrefix = "revoada-login-";

export function loginName(registry: string): string {
  return loginPrefix + createHash("sha256").update(registry).digest("hex").slice(0, 10);
}

export function isLoginName(name: string): boolean {
  return name.startsWith(loginPrefix);
}

export const importMarkName = "revoada-compose-import";

/** On a pod template: its service restarts with a dependency that is recreated. */
export const restartsWithAnnotation: string = "compose.revoada.dev/restarts-with";
