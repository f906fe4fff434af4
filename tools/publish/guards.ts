/** What must hold before publishing. A registry accepts each version only once. */
import { ownVersion, versionOfRelease } from "../../packages/internal/utils/src/cluster-version.ts";

/** Throws unless a release has this build's cluster version. A patch of the last release would report itself as a prerelease of the next. */
export function requireOwnVersion(release: string): void {
  if (versionOfRelease(release) === ownVersion) return;
  throw new Error(
    `the changesets lead to ${release}, but ownVersion in cluster-version.ts is ${ownVersion}. Change either, so that the release is 0.${ownVersion}.x`,
  );
}

/** Throws unless the working tree is what its version says. Takes the names in `.changeset`, and the output of `git status --porcelain`. */
export function requireRelease(changesetFiles: readonly string[], gitStatus: string): void {
  const pending = changesetFiles.find((name) => name.endsWith(".md") && name !== "README.md");
  if (pending !== undefined) throw new Error(`the changeset ${pending} has no version yet. Run: pnpm release`);
  if (gitStatus !== "") throw new Error(`these changes are not committed:\n${gitStatus}`);
}

/** pnpm prefers the registry of a scope to any other. `ofScope` is that setting as `pnpm config get` prints it. */
export function requireSameRegistry(registry: string, ofScope: string): void {
  if (!/^https?:\/\//.test(registry) || !URL.canParse(registry))
    throw new Error(`--registry is "${registry}", expected an http or https URL`);
  if (ofScope !== "undefined" && ofScope.replace(/\/$/, "") !== registry.replace(/\/$/, ""))
    throw new Error(`your setting @revoada:registry would send the packages to ${ofScope}, not to ${registry}`);
}
