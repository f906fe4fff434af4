import { hash } from "node:crypto";

export const apiGroup = "nomad.revoada.dev";
export const apiVersion: string = `${apiGroup}/v1`;
/** The release of Nomad whose API is served. */
export const nomadVersion = "1.6.5";
/** A cluster is one region. */
export const region = "global";

/** The key of something that is named within a namespace. */
export function scoped(namespace: string, name: string): string {
  return `${namespace}/${name}`;
}

export function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

function sortKeys(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const fields = value as Record<string, unknown>;
  // Without a prototype, `__proto__` is a key like any other.
  const sorted = Object.create(null) as Record<string, unknown>;
  for (const key of Object.keys(fields).sort()) sorted[key] = fields[key];
  return sorted;
}

/** The SHA-256 of a JSON value in hex, independent of key order. */
export function digest(value: unknown): string {
  return hash("sha256", typeof value === "string" ? JSON.stringify(value) : JSON.stringify(value ?? null, sortKeys));
}

/** Formats the first 32 hex digits as a UUID. */
export function formatUuid(hex: string): string {
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5");
}

export function isUuid(text: string): boolean {
  return /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(text);
}

export function isDnsLabel(text: string): boolean {
  return /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text);
}

/** A readable DNS label of at most 40 characters. Different texts may share one. */
export function slug(text: string): string {
  return (
    text
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, "-")
      .slice(0, 40)
      .replaceAll(/^-|-$/g, "") || "x"
  );
}

/** A DNS label that is unique to `text`: the text itself if it is one. */
export function objectName(text: string): string {
  return isDnsLabel(text) ? text : `${slug(text)}-${digest(text).slice(0, 20)}`;
}
