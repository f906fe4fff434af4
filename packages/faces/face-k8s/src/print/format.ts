import { at, listAt, mapAt, textAt, scalarText } from "../api/object.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const yearMs = 365 * dayMs;

function twoUnits(
  spanMs: number,
  [bigMs, big]: readonly [number, string],
  [smallMs, small]: readonly [number, string],
): string {
  const rest = Math.floor((spanMs % bigMs) / smallMs);
  return `${Math.floor(spanMs / bigMs)}${big}${rest === 0 ? "" : `${rest}${small}`}`;
}

/** A span of time as kubectl shows it: `95s`, `3m20s`, `5h`, `2d3h`. */
export function formatSpan(spanMs: number): string {
  if (spanMs <= -2000) return "<invalid>";
  const second = [1000, "s"] as const;
  if (spanMs < 2 * minuteMs) return `${Math.max(0, Math.floor(spanMs / 1000))}s`;
  if (spanMs < 10 * minuteMs) return twoUnits(spanMs, [minuteMs, "m"], second);
  if (spanMs < 3 * hourMs) return `${Math.floor(spanMs / minuteMs)}m`;
  if (spanMs < 8 * hourMs) return twoUnits(spanMs, [hourMs, "h"], [minuteMs, "m"]);
  if (spanMs < 48 * hourMs) return `${Math.floor(spanMs / hourMs)}h`;
  if (spanMs < 8 * dayMs) return twoUnits(spanMs, [dayMs, "d"], [hourMs, "h"]);
  if (spanMs < 2 * yearMs) return `${Math.floor(spanMs / dayMs)}d`;
  if (spanMs < 8 * yearMs) return twoUnits(spanMs, [yearMs, "y"], [dayMs, "d"]);
  return `${Math.floor(spanMs / yearMs)}y`;
}

/** The age of a timestamp. */
export function since(time: unknown, nowMs: number): string {
  const timeMs = typeof time === "string" ? Date.parse(time) : Number.NaN;
  return Number.isNaN(timeMs) ? "<unknown>" : formatSpan(nowMs - timeMs);
}

/** `<none>` for an empty text. */
export function orNone(text: string): string {
  return text === "" ? "<none>" : text;
}

/** Labels or a node selector: `a=b,c=d`. */
export function formatPairs(pairs: Readonly<Record<string, unknown>>): string {
  const texts = Object.entries(pairs).map(([key, value]) => `${key}=${String(value)}`);
  return orNone(texts.toSorted().join(","));
}

const modeNames: Readonly<Record<string, string>> = {
  ReadWriteOnce: "RWO",
  ReadOnlyMany: "ROX",
  ReadWriteMany: "RWX",
  ReadWriteOncePod: "RWOP",
};

/** Access modes of a volume: `RWO,ROX`. */
export function formatAccessModes(modes: readonly unknown[]): string {
  const known = Object.keys(modeNames).filter((mode) => modes.includes(mode));
  return known.map((mode) => modeNames[mode]).join(",");
}

const addressWidth = 16;

/** The addresses of a load balancer, cut to the width of a cell. */
export function balancerAddresses(status: unknown): string {
  const addresses = listAt(status, "loadBalancer", "ingress").map(
    (one) => textAt(one, "ip") || textAt(one, "hostname"),
  );
  const text = [...new Set(addresses.filter((one) => one !== ""))].toSorted().join(",");
  return text.length > addressWidth ? `${text.slice(0, addressWidth - 3)}...` : text;
}

/** Ports of a service: `80/TCP,443:30443/TCP`. */
export function servicePorts(ports: readonly unknown[]): string {
  const texts = ports.map((port) => {
    const nodePort = at(port, "nodePort");
    const own = typeof nodePort === "number" && nodePort > 0 ? `:${nodePort}` : "";
    return `${String(at(port, "port"))}${own}/${textAt(port, "protocol")}`;
  });
  return orNone(texts.join(","));
}

/** The first `max` strings and the count of the rest. */
export function firstOf(texts: readonly string[], max: number, separator = ","): string {
  if (texts.length <= max) return texts.join(separator);
  return `${texts.slice(0, max).join(separator)} + ${texts.length - max} more...`;
}

/** Subjects of a role binding by their kind. */
export function subjectNames(subjects: readonly unknown[], kind: string): string {
  return subjects
    .filter((subject) => textAt(subject, "kind") === kind)
    .map((subject) =>
      kind === "ServiceAccount"
        ? `${textAt(subject, "namespace")}/${textAt(subject, "name")}`
        : textAt(subject, "name"),
    )
    .join(", ");
}

/** Usage beside quota for the resources that `wanted` picks: `pods: 1/10, services: 0/5`. */
export function quotaUse(status: unknown, wanted: (resource: string) => boolean): string {
  const hard = mapAt(status, "hard");
  const used = mapAt(status, "used");
  return Object.keys(hard)
    .filter(wanted)
    .toSorted()
    .map((resource) => `${resource}: ${scalarText(used[resource], "0")}/${scalarText(hard[resource])}`)
    .join(", ");
}

/** True if a condition of that type holds. */
export function hasCondition(status: unknown, type: string): boolean {
  return listAt(status, "conditions").some((one) => textAt(one, "type") === type && textAt(one, "status") === "True");
}
