/** Where `docker cp` puts its source. The rules are the same in both directions. */
import { posix } from "node:path";
import { FabricError } from "@revoada/fabric";

/** What is at a path. A link that is copied as such counts as a file. */
export type PathKind = "missing" | "file" | "directory";

export interface Endpoint {
  /** As typed: a `/` or `/.` at its end matters. */
  readonly path: string;
  readonly kind: PathKind;
}

export function copyFailure(why: string): FabricError {
  return new FabricError("COMPOSE_COPY_FAILED", `cannot copy: ${why.trim()}`);
}

/** `DIRECTORY/.` stands for what is in it. */
export function namesContents(path: string): boolean {
  return ["", ".", ".."].includes(posix.basename(path));
}

/** Such a path leads through a link at its end. */
export function namesDirectory(path: string): boolean {
  return path.endsWith("/") || namesContents(path);
}

/** The name that the source gets inside the destination. Empty if it becomes the destination itself. */
export function nameInDestination(source: Endpoint, destination: Endpoint): string {
  if (source.kind === "missing") throw copyFailure(`${source.path} does not exist`);
  if (destination.kind === "directory") return namesContents(source.path) ? "" : posix.basename(source.path);
  if (source.kind === "directory" && destination.kind === "file")
    throw copyFailure(`${source.path} is a directory, and ${destination.path} is a file`);
  if (namesDirectory(destination.path) && source.kind === "file")
    throw copyFailure(`there is no directory ${destination.path}`);
  return "";
}
