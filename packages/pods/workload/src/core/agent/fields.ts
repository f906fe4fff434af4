import type { PodNetwork } from "@revoada/fabric";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { ObjectFieldSelector, ResourceFieldSelector } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";

/** The inputs of the downward API. */
export interface PodFacts {
  readonly pod: Pod;
  readonly network: PodNetwork;
  /** The node's resources, which stand in for unset limits. */
  readonly allocatable: Readonly<Record<string, string | number>>;
}

/** A missing or invalid reference, with a message for the user. */
export interface Unresolved {
  readonly problem: string;
}

export function isUnresolved(value: unknown): value is Unresolved {
  return typeof value === "object" && value !== null && "problem" in value;
}

const subscript = /^metadata\.(labels|annotations)\['(.+)'\]$/;

/** Formats labels or annotations for a downward API file: one `name="value"` per line. */
function lines(map: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(map ?? {})
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join("\n");
}

/** Resolves a `fieldRef`. */
export function fieldText({ fieldPath }: ObjectFieldSelector, { pod, network }: PodFacts): string | Unresolved {
  const { metadata, spec } = pod;
  const [, map, key = ""] = subscript.exec(fieldPath) ?? [];
  if (map !== undefined) return metadata[map as "labels" | "annotations"]?.[key] ?? "";
  const fields: Readonly<Record<string, string>> = {
    "metadata.name": metadata.name,
    "metadata.namespace": metadata.namespace ?? "",
    "metadata.uid": metadata.uid ?? "",
    "metadata.labels": lines(metadata.labels),
    "metadata.annotations": lines(metadata.annotations),
    "spec.nodeName": spec.nodeName ?? "",
    "spec.serviceAccountName": spec.serviceAccountName ?? "default",
    "status.hostIP": network.hostAddress ?? network.address,
    "status.hostIPs": network.hostAddress ?? network.address,
    "status.podIP": network.address,
    "status.podIPs": network.address,
  };
  return fields[fieldPath] ?? { problem: `unsupported fieldPath: ${fieldPath}` };
}

/** A request or limit of a container, in units of the divisor, rounded up. */
export function resourceText(selector: ResourceFieldSelector, facts: PodFacts, container: string): string | Unresolved {
  const { containerName = container, resource, divisor = "1" } = selector;
  const { containers, initContainers = [] } = facts.pod.spec;
  const found = [...containers, ...initContainers].find(({ name }) => name === containerName);
  if (found === undefined) return { problem: `container ${containerName} not found` };
  const [kind = "", name = ""] = splitOnce(resource, ".");
  const resources = found.resources ?? {};
  const set =
    kind === "limits"
      ? parseQuantity(resources.limits?.[name]) || (facts.allocatable[name] ?? resources.limits?.[name])
      : (resources.requests?.[name] ?? 0);
  const value = parseQuantity(set);
  const unit = parseQuantity(divisor);
  if ((kind !== "limits" && kind !== "requests") || value === undefined || unit === undefined)
    return { problem: `unsupported container resource: ${resource}` };
  return String(roundUp(value / (unit === 0 ? 1 : unit)));
}

function splitOnce(text: string, separator: string): readonly string[] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

/** Rounds up to a whole number, without the error that makes `700m` slightly more than 0.7. */
export function roundUp(value: number): number {
  return Number.isInteger(value) ? value : Math.ceil(Number(value.toPrecision(14)));
}
