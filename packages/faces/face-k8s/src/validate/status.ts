/** Validates writes to the `status` subresource of built-in kinds. */
import { isIP } from "node:net";
import { duplicate, type FieldError, forbidden, invalid } from "../api/field-error.ts";
import { checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import { at, equal, type KubeObject, listAt, mapAt, numberAt, textAt } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import { type FieldErrors, invalidEach, notNegative, optionalName, validAddress, validAmount } from "./checks.ts";
import { capacityErrors } from "./node.ts";

type Check = (next: KubeObject, previous: KubeObject) => FieldErrors;

const countOf = (object: KubeObject, field: string): number => numberAt(object, ["status", field]);

/** Every number directly in these kinds' status is a count or a generation. */
function countErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const collisions = countOf(next, "collisionCount");
  return [
    ...Object.entries(mapAt(next, "status")).flatMap(([field, value]) => notNegative(`status.${field}`, value)),
    ...(collisions < countOf(previous, "collisionCount")
      ? [invalid("status.collisionCount", collisions, "cannot be decremented")]
      : []),
  ];
}

const subsets = ["fullyLabeledReplicas", "currentReplicas", "updatedReplicas", "readyReplicas", "availableReplicas"];

function replicaErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const atMost = (field: string, limit: string, shown: string): FieldErrors =>
    countOf(next, field) > countOf(next, limit)
      ? [invalid(`status.${field}`, countOf(next, field), `cannot be greater than ${shown}`)]
      : [];
  return [
    ...countErrors(next, previous),
    ...subsets.flatMap((field) => atMost(field, "replicas", "status.replicas")),
    ...atMost("availableReplicas", "readyReplicas", "readyReplicas"),
  ];
}

function amountsErrors(object: KubeObject, fields: readonly string[]): FieldErrors {
  return fields.flatMap((field) =>
    Object.entries(mapAt(object, "status", field)).flatMap(([name, amount]) =>
      validAmount(`status.${field}[${name}]`, amount),
    ),
  );
}

function loadBalancerErrors(object: KubeObject): FieldErrors {
  return listAt(object, "status", "loadBalancer", "ingress").flatMap((ingress, index) => {
    const path = `status.loadBalancer.ingress[${index}]`;
    const address = textAt(ingress, "ip");
    const hostname = textAt(ingress, "hostname");
    return [
      ...(address === "" ? [] : validAddress(`${path}.ip`, address)),
      ...optionalName(`${path}.hostname`, hostname, checkSubdomainName),
      ...(isIP(hostname) > 0 ? [invalid(`${path}.hostname`, hostname, "must be a DNS name, not an IP address")] : []),
    ];
  });
}

function namespaceErrors(namespace: KubeObject): FieldErrors {
  const phase = textAt(namespace, "status", "phase") || "Active";
  const [expected, when] =
    namespace.metadata.deletionTimestamp === undefined ? ["Active", "empty"] : ["Terminating", "not empty"];
  if (phase === expected) return [];
  return [invalid("status.Phase", phase, `may only be '${expected}' if \`deletionTimestamp\` is ${when}`)];
}

function nodeStatusErrors(node: KubeObject): FieldErrors {
  const seen = new Set<string>();
  return [
    ...capacityErrors(node),
    ...listAt(node, "status", "addresses").flatMap((address, index) => {
      const key = `${textAt(address, "type")}/${textAt(address, "address")}`;
      if (seen.has(key)) return [duplicate(`status.addresses[${index}]`, address)];
      seen.add(key);
      return [];
    }),
  ];
}

function podAddressErrors(pod: KubeObject, field: string): FieldErrors {
  const entries = listAt(pod, "status", field);
  const addresses = entries.map((entry) => textAt(entry, "ip"));
  const errors = addresses.flatMap((address, index) => validAddress(`status.${field}[${index}]`, address));
  if (errors.length > 0 || new Set(addresses.map((address) => isIP(address))).size === addresses.length) return errors;
  return [invalid(`status.${field}`, entries, "may specify no more than one IP for each IP family")];
}

/** A container that has ended for good stays ended. Those with their own restart policy or rules are not checked. */
function revivalErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const policy = textAt(previous, "spec", "restartPolicy");
  const containers = [...listAt(previous, "spec", "containers"), ...listAt(previous, "spec", "initContainers")];
  if (policy !== "Never" && policy !== "OnFailure") return [];
  if (containers.some((container) => at(container, "restartPolicyRules") !== undefined)) return [];
  const inheriting = new Set(
    containers.filter((one) => at(one, "restartPolicy") === undefined).map((one) => textAt(one, "name")),
  );
  return ["containerStatuses", "initContainerStatuses"].flatMap((field) => {
    const statuses = new Map(listAt(next, "status", field).map((one) => [textAt(one, "name"), one]));
    return listAt(previous, "status", field).flatMap((old, index) => {
      const name = textAt(old, "name");
      const ended = at(old, "state", "terminated");
      const isFinal = ended !== undefined && (policy === "Never" || numberAt(ended, ["exitCode"]) === 0);
      const isRevived = statuses.has(name) && at(statuses.get(name), "state", "terminated") === undefined;
      return inheriting.has(name) && isFinal && isRevived
        ? [forbidden(`status.${field}[${index}].state`, "may not be transitioned to non-terminated state")]
        : [];
    });
  });
}

function podStatusErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  return [
    ...listAt(next, "status", "conditions").flatMap((condition, index) => {
      const type = textAt(condition, "type");
      return invalidEach(`status.conditions[${index}].type`, type, checkQualifiedName(type));
    }),
    ...optionalName("status.nominatedNodeName", textAt(next, "status", "nominatedNodeName"), checkSubdomainName),
    ...podAddressErrors(next, "podIPs"),
    ...podAddressErrors(next, "hostIPs"),
    ...revivalErrors(next, previous),
  ];
}

const checks: Readonly<Record<string, Check>> = {
  "/Namespace": namespaceErrors,
  "/Node": nodeStatusErrors,
  "/PersistentVolumeClaim": (claim) => amountsErrors(claim, ["capacity"]),
  "/Pod": podStatusErrors,
  "/ReplicationController": replicaErrors,
  "/ResourceQuota": (quota) => amountsErrors(quota, ["hard", "used"]),
  "/Service": loadBalancerErrors,
  "apps/DaemonSet": countErrors,
  "apps/Deployment": replicaErrors,
  "apps/ReplicaSet": replicaErrors,
  "apps/StatefulSet": replicaErrors,
  "autoscaling/HorizontalPodAutoscaler": countErrors,
  "batch/Job": countErrors,
  "networking.k8s.io/Ingress": loadBalancerErrors,
  "policy/PodDisruptionBudget": countErrors,
};

/** The errors that an update adds. Those of the stored status are accepted: controllers and earlier releases write unchecked. */
export function statusUpdateErrors(kind: Kind, next: KubeObject, previous: KubeObject): FieldErrors {
  const check = kind.custom === undefined ? checks[`${kind.storageGroup}/${kind.kind}`] : undefined;
  if (check === undefined || equal(next["status"], previous["status"])) return [];
  const found = check(next, previous);
  if (found.length === 0) return found;
  const keyOf = ({ path, text }: FieldError): string => `${path.replaceAll(/\[\d+\]/g, "")}: ${text}`;
  const stored = new Set(check(previous, previous).map(keyOf));
  return found.filter((error) => !stored.has(keyOf(error)));
}
