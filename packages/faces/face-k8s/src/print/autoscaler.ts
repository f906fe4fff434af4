import { at, listAt, mapAt, textAt } from "../api/object.ts";
import { firstOf } from "./format.ts";

const sources: Readonly<Record<string, string>> = {
  Resource: "resource",
  ContainerResource: "containerResource",
  Pods: "pods",
  Object: "object",
  External: "external",
};

function amount(value: unknown): string | undefined {
  return typeof value === "string" || typeof value === "number" ? String(value) : undefined;
}

function metricText(spec: unknown, status: unknown): string {
  const source = sources[textAt(spec, "type")];
  if (source === undefined) return "<unknown type>";
  const target = mapAt(spec, source, "target");
  const current = mapAt(status, source, "current");
  const average = amount(target["averageValue"]);
  const isResource = source === "resource" || source === "containerResource";
  const prefix = isResource ? `${textAt(spec, source, "name")}: ` : "";
  if (average !== undefined) {
    const suffix = source === "object" || source === "external" ? " (avg)" : "";
    return `${prefix}${amount(current["averageValue"]) ?? "<unknown>"}/${average}${suffix}`;
  }
  if (!isResource) return `${amount(current["value"]) ?? "<unknown>"}/${amount(target["value"]) ?? "<unknown>"}`;
  const percent = (value: unknown, otherwise: string): string => (typeof value === "number" ? `${value}%` : otherwise);
  return `${prefix}${percent(current["averageUtilization"], "<unknown>")}/${percent(target["averageUtilization"], "<auto>")}`;
}

/** Current and target values: `cpu: 12%/80%`. */
export function autoscalerTargets(autoscaler: unknown): string {
  const specs = listAt(autoscaler, "spec", "metrics");
  if (specs.length === 0) return "<none>";
  return firstOf(
    specs.map((spec, index) => metricText(spec, at(autoscaler, "status", "currentMetrics", index))),
    2,
    ", ",
  );
}
