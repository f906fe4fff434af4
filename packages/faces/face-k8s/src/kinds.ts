/**
 * The kinds of Kubernetes and the columns in which kubectl shows them, for command lines. Loads no server.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { customPrinter } from "./print/custom.ts";
import { builtinPrinter } from "./print/printers.ts";
import type { Printer } from "./print/table.ts";
import type { KubeObject } from "./api/object.ts";
import type { Kind } from "./kinds/kind.ts";
import type { Review } from "./write/review.ts";

export type { KubeObject } from "./api/object.ts";
export { builtinKinds } from "./kinds/builtin.ts";
export { customKinds } from "./kinds/custom-kinds.ts";
export type { Kind } from "./kinds/kind.ts";
export type { Printer } from "./print/table.ts";
export type { Review } from "./write/review.ts";

/** The table printer of a kind. */
export function printerOf(kind: Pick<Kind, "storageGroup" | "kind" | "custom">): Printer {
  return kind.custom === undefined ? builtinPrinter(kind.storageGroup, kind.kind) : customPrinter(kind.custom);
}

/** Validates an object as the API would at its creation, and collects the warnings. `namespace` is the Namespace that it goes to, if there is one. */
export async function reviewObject(kind: Kind, object: KubeObject, namespace?: KubeObject): Promise<Review> {
  return (await import("./write/review.ts")).review(kind, object, namespace);
}
