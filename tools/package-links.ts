import { posix } from "node:path";

/** The web address of a git remote, without credentials. Undefined for a local path. */
export function webAddressOf(remote: string): string | undefined {
  const url = URL.parse(remote.trim().replace(/^[\w.-]+@([\w.-]+):/, "ssh://$1/"));
  if (url === null || !["https:", "ssh:"].includes(url.protocol)) return undefined;
  return `https://${url.protocol === "ssh:" ? url.hostname : url.host}${url.pathname.replace(/(\.git)?\/?$/, "")}`;
}

/** Points the relative links of a package's README at the repository. Without one, names the file instead of linking to it. */
export function withPublicLinks(markdown: string, folder: string, repository: string | undefined): string {
  const codeOrLink = /```[^]*?```|`[^`\n]*`|(!?)\[([^\]]*)\]\((?!\w+:|#)([^)\s]+)\)/g;
  return markdown.replaceAll(codeOrLink, (match, image: string, text: string, target: string | undefined) => {
    if (target === undefined) return match;
    const path = posix.join(folder, target);
    if (repository === undefined) return `${text} (\`${path}\` in the repository)`;
    return `${image}[${text}](${repository}/${image === "" ? "blob" : "raw"}/HEAD/${path})`;
  });
}
