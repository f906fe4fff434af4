/** Where the parts of the site are. A page is named by its path in the repository. */
import { join, posix } from "node:path";
import { root } from "../../tools/workspace.ts";

export const siteFolder = join(root, "site");
/** The Markdown that VitePress reads. */
export const pagesFolder = join(siteFolder, ".tsbuild/pages");
export const outputFolder = join(siteFolder, "dist");
/** The path under which the site is served. */
export const base = posix.join("/", process.env["SITE_BASE"] ?? "", "/");

/** The file below `pagesFolder` that shows a file or a folder of the repository. */
export function pageFileOf(path: string): string {
  if (path.endsWith(".md")) return path.replace(/README\.md$/, "index.md");
  // Web servers hide names that begin with a dot.
  return `source/${path.replaceAll(".", "_")}.md`;
}
