import type { ResourceRef, Revision } from "@revoada/fabric";
import { badRequest } from "./status.ts";

/** The position of a paginated list. */
export interface Continuation {
  /** The revision of the first page; undefined to continue at the latest one. */
  readonly revision: Revision | undefined;
  readonly namespace: string;
  readonly name: string;
  /** The number of objects that follow, if known. Counting them again would read all changes since `revision`. */
  readonly remaining: number | undefined;
  /** When the first page was read, by the wall clock. Absent in tokens of earlier releases. */
  readonly startedMs: number | undefined;
}

const encodedVersion = "meta.k8s.io/v1";

/** Encodes a continue token. `after` is the last object of the page. */
export function encodeContinuation(
  after: ResourceRef,
  { revision, remaining, startedMs }: Pick<Continuation, "revision" | "remaining" | "startedMs">,
): string {
  const start = after.namespace === undefined ? after.name : `${after.namespace}/${after.name}`;
  // The trailing zero byte matches kube-apiserver's token format.
  const token = { v: encodedVersion, rv: revision ?? -1, start: `${start}\u0000`, remaining, startedMs };
  return Buffer.from(JSON.stringify(token)).toString("base64url");
}

/** Reads a client's token. Throws a 400 for anything that {@link encodeContinuation} did not write. */
export function decodeContinuation(token: string): Continuation {
  const refuse = (why: string): never => {
    throw badRequest(`invalid continue token: continue key is not valid: ${why}`);
  };
  let fields: Partial<Record<"v" | "rv" | "start" | "remaining" | "startedMs", unknown>>;
  try {
    const value: unknown = JSON.parse(Buffer.from(token, "base64url").toString());
    if (typeof value !== "object" || value === null) return refuse("not a map");
    fields = value;
  } catch {
    return refuse("not base64 of JSON");
  }
  const { v, rv, start, remaining, startedMs } = fields;
  if (v !== encodedVersion) return refuse(`server does not recognize this encoded version ${String(v)}`);
  if (typeof rv !== "number" || !Number.isSafeInteger(rv) || rv === 0)
    return refuse("incorrect encoded start resourceVersion (version meta.k8s.io/v1)");
  if (typeof start !== "string" || start === "") return refuse("encoded start key empty (version meta.k8s.io/v1)");
  const parts = start.replace(/\0$/, "").replace(/^\//, "").split("/");
  const name = parts.pop() as string;
  if (parts.length > 1 || name === "" || name === "..") return refuse(start);
  return {
    revision: rv < 0 ? undefined : (rv as Revision),
    namespace: parts[0] ?? "",
    name,
    remaining: Number.isSafeInteger(remaining) ? (remaining as number) : undefined,
    startedMs: typeof startedMs === "number" ? startedMs : undefined,
  };
}
